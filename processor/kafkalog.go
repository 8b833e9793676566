package processor

import "github.com/twmb/franz-go/pkg/kgo"

// kafkaLog hides franz-go's INFO lines unless the level is DEBUG. They cover every
// metadata update and transaction: dozens a second under load.
type kafkaLog struct{ kgo.Logger }

// Level implements kgo.Logger.
func (l kafkaLog) Level() kgo.LogLevel {
	if level := l.Logger.Level(); level != kgo.LogLevelInfo {
		return level
	}
	return kgo.LogLevelWarn
}
