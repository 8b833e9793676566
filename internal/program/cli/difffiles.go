package cli

import (
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"dedupledger/client"
	"dedupledger/internal/feature/audit/keysearch"
	"dedupledger/internal/keys/container"
	"dedupledger/internal/keys/diff"
	"dedupledger/internal/program/command/files"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// namesFile reports whether an argument of `dedup diff` is a file. What reads as a record's
// address stays one.
func namesFile(arg string) bool {
	_, err := topics.ParseRecordAddress(arg)
	return err != nil || arg[0] == '.'
}

// diffSide is a payload, and the file or record that it is from.
type diffSide struct {
	from  string
	value []byte
}

func (s diffSide) describe() client.DiffPayload {
	return client.DiffPayload{SHA256: fmt.Sprintf("%x", sha256.Sum256(s.value)), Size: len(s.value), From: s.from}
}

// diffWithFile compares a file with its copy, which is another file or a record. Beside a record
// the file is the original, whichever is named first.
func (p *program) diffWithFile(c *cobra.Command, first, second string) (*client.Diff, error) {
	if !namesFile(first) {
		first, second = second, first
	}
	original, err := p.readSide(c, first)
	if err != nil {
		return nil, err
	}
	resent, err := p.readSide(c, second)
	if err != nil {
		return nil, err
	}

	reader := p.readersOf(original.value)[0]
	if !namesFile(second) {
		if original, err = original.partLike(reader, resent); err != nil {
			return nil, err
		}
	}

	r := diff.Compare(diff.Open(reader, original.value), diff.Open(reader, resent.value))
	return &client.Diff{
		Original: new(original.describe()), Copy: resent.describe(), Rows: append([]client.DiffRow{}, r.Rows...), Notes: r.Notes,
		Changes: r.Changes, ChangeCount: r.ChangeCount, Summary: r.Summary(), BankAccount: r.Bank, Incomplete: r.Incomplete,
	}, nil
}

func (p *program) readSide(c *cobra.Command, arg string) (diffSide, error) {
	if namesFile(arg) {
		value, err := files.Read(arg, p.maxRecordBytes())
		if err != nil {
			return diffSide{}, usage(c, fmt.Errorf("%q: %w", arg, err))
		}
		return diffSide{arg, value}, nil
	}

	server, err := p.client(c)
	if err != nil {
		return diffSide{}, err
	}
	value, err := server.Payload(c.Context(), arg)
	return diffSide{arg, value}, err
}

// partLike returns the part of a batch that has the record's document number. A file that is no
// batch stays whole, and so does a batch beside another one.
func (s diffSide) partLike(reader container.Reader, record diffSide) (diffSide, error) {
	batch := reader.Batch(s.value)
	if batch.Len() < 2 || batch.Refused() != "" || reader.Batch(record.value).Len() > 1 {
		return s, nil
	}

	keys := keysearch.KeysIn(reader, record.value)
	isRecords := func(key string) bool { return ledger.HasNumber(key) && slices.Contains(keys, key) }
	var found []diffSide
	for i := range batch.Len() {
		if part := batch.Part(i); slices.ContainsFunc(keysearch.KeysIn(reader, part), isRecords) {
			found = append(found, diffSide{files.Source{File: s.from, Part: i + 1, Parts: batch.Len()}.String(), part})
		}
	}
	if len(found) != 1 {
		return s, fmt.Errorf("%d of the %d documents in %q have the number of %s; cut the file with `dedup split`, and name one part",
			len(found), batch.Len(), s.from, record.from)
	}
	return found[0], nil
}
