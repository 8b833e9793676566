package explain

import "dedupledger/topics/msgkey"

// Advice says what to do about a payload that no extractor can open, or returns "".
func Advice(code string) string {
	const orElse = " before producing it, send a dedup-key header, or add the content extractor to the flow."
	return map[msgkey.Code]string{
		msgkey.PayloadGzip: "The payload is compressed with gzip. Unpack it" + orElse,
		msgkey.PayloadZip:  "The payload is a zip archive. Unpack it into one record per file" + orElse,
		msgkey.PayloadAvro: "The payload is Avro, or other binary data in a Schema Registry frame. Convert it to JSON" + orElse,
	}[msgkey.Code(code)]
}
