// Package avro turns Kafka values in the wire format of a Schema Registry into JSON.
//
// twmb/avro parses and validates the schemas. The JSON is written here, in one pass and
// without allocation, because keys and hashes depend on it: its form must never change,
// also not with a library's version.
//
//	record    an object without its null fields, sorted by name; "@type" is the record's
//	          name at the top and in a union of several records
//	map       an object, sorted by key
//	union     the value of its branch
//	enum      the symbol
//	long      all digits, also for timestamps
//	decimal   a string such as "12.3", without trailing zeros
//	bytes     a base64 string; a uuid has its usual text
//	NaN, ±Inf a string
//
// So a new schema version that reorders fields or adds empty optional ones gives the same JSON.
package avro
