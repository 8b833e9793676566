package clients

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"net/url"
	"path/filepath"
	"strings"
	"testing"

	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/sasl"

	"dedupledger/internal/base/connect"
	"dedupledger/internal/base/setting"
	"dedupledger/internal/config"
)

// mskBroker is only signed, never contacted.
const mskBroker = "b-1.hub.kafka.eu-west-1.amazonaws.com:9098"

// requireSigned verifies the login message's Signature Version 4.
func requireSigned(t *testing.T, m sasl.Mechanism, key, secret, session string) {
	t.Helper()
	require.Equal(t, config.MSKIAM, m.Name())
	_, sent, err := m.Authenticate(t.Context(), mskBroker)
	require.NoError(t, err)
	var login map[string]string
	require.NoError(t, json.Unmarshal(sent, &login))
	date := login["x-amz-date"]
	scope := date[:8] + "/eu-west-1/kafka-cluster/aws4_request"
	query := url.Values{
		"Action": {"kafka-cluster:Connect"}, "X-Amz-Algorithm": {"AWS4-HMAC-SHA256"}, "X-Amz-Credential": {key + "/" + scope},
		"X-Amz-Date": {date}, "X-Amz-Expires": {login["x-amz-expires"]}, "X-Amz-SignedHeaders": {"host"},
	}
	if session != "" {
		query.Set("X-Amz-Security-Token", session)
	}
	request := fmt.Appendf(nil, "GET\n/\n%s\nhost:%s\n\nhost\n%x", query.Encode(), login["host"], sha256.Sum256(nil))
	signature := []byte("AWS4" + secret)
	for _, part := range append(strings.Split(scope, "/"), fmt.Sprintf("AWS4-HMAC-SHA256\n%s\n%s\n%x", date, scope, sha256.Sum256(request))) {
		mac := hmac.New(sha256.New, signature)
		mac.Write([]byte(part))
		signature = mac.Sum(nil)
	}
	require.Equal(t, hex.EncodeToString(signature), login["x-amz-signature"])
}

func TestMSKIAM(t *testing.T) {
	t.Parallel()
	s := config.SASL{Mechanism: config.MSKIAM, Username: "KEY", Password: connect.Password{Inline: setting.NewSecret("secret")}}
	requireSigned(t, mechanism(s), "KEY", "secret", "")
	requireSigned(t, mskIAMFrom(credentials.NewStaticV4("ROLE", "other", "session")), "ROLE", "other", "session")

	_, _, err := mskIAMFrom(credentials.NewFileAWSCredentials(filepath.Join(t.TempDir(), "none"), "default")).Authenticate(t.Context(), mskBroker)
	require.ErrorContains(t, err, "AWS_MSK_IAM needs AWS credentials")
	require.False(t, connect.Permanent(err), "a role's credentials may come later")
}
