package separate

import (
	"context"
	"crypto/sha256"
	"encoding/csv"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// keyDigest stands for a key, because clean can have tens of millions.
type keyDigest [16]byte

func digestOf(scope topics.Scope, key string) keyDigest {
	sum := sha256.Sum256([]byte(scope.String() + " " + key))
	return keyDigest(sum[:])
}

func isKey(key string) bool { return key != "" && !strings.HasPrefix(key, ledger.Unkeyed+":") }

// keyFile is the file that the import reads.
type keyFile struct {
	csv   *csv.Writer
	owned map[keyDigest]struct{} // the keys whose first copy is in clean
}

func (f *keyFile) add(scope topics.Scope, k Key, payload [sha256.Size]byte) error {
	window := min(k.Expires.Sub(k.FirstSeen), rules.MaxWindow)
	seconds := (window + time.Second - 1) / time.Second
	return f.csv.Write([]string{scope.String(), k.Key, hex.EncodeToString(payload[:]), k.FirstSeen.Format(time.RFC3339Nano), fmt.Sprintf("%ds", seconds)})
}

// importKeys gives each scope the keys that were delivered for it.
func (s *separation) importKeys(ctx context.Context) error {
	in, out := io.Pipe()
	var writing errgroup.Group
	writing.Go(func() error {
		err := s.writeKeys(ctx, out)
		out.CloseWithError(err)
		return err
	})
	imported, err := s.Import(ctx, in)
	_ = in.Close() // ends the writer if the import has failed
	if failed := writing.Wait(); failed != nil && !errors.Is(failed, io.ErrClosedPipe) {
		return failed
	}

	switch {
	case err != nil:
		return fmt.Errorf("importing the delivered keys: %w", err)
	case imported.Bad+imported.Suspect > 0:
		return fmt.Errorf("%d delivered keys do not fit the rules of their new scopes, so their resends would pass; "+
			"give the topic its ID in topics.ids, activate that, and repeat this command", imported.Bad+imported.Suspect)
	}
	s.report.Imported = imported.Imported
	return nil
}

func (s *separation) writeKeys(ctx context.Context, w io.Writer) error {
	f := &keyFile{csv: csv.NewWriter(w), owned: map[keyDigest]struct{}{}}
	if err := f.csv.Write([]string{"scope", "key", "sha256", "first_seen", "window"}); err != nil {
		return err
	}
	if err := s.eachOutput(ctx, s.route.Clean, func(o *output) error { return s.addDelivery(f, o) }); err != nil {
		return err
	}
	for _, former := range s.former.sorted() {
		if err := s.LiveKeys(ctx, former.String(), func(k Key) error { return s.addOwnerless(f, former, k) }); err != nil {
			return err
		}
	}
	if len(f.owned) == 0 && s.report.Ownerless == 0 {
		return fmt.Errorf("neither %s nor the ledger has a message of the scope %s; name the topic's former scope with --old-scope", s.route.Clean, s.OldScope)
	}
	f.csv.Flush()
	return f.csv.Error()
}

func (s *separation) addDelivery(f *keyFile, o *output) error {
	s.held.noteDelivery(o)
	if !s.isFormer(o.Scope) {
		return nil
	}
	for _, key := range append([]string{o.Key}, o.Aliases...) {
		if o.Verdict == ledger.New && !o.Released {
			f.owned[digestOf(o.Scope, key)] = struct{}{}
		}
		if err := f.add(o.owner, Key{key, o.FirstSeenAt, o.ExpiresAt}, o.PayloadSHA256); err != nil {
			return err
		}
	}
	return nil
}

// addOwnerless handles a key whose delivery has left clean, which by default keeps 7 of a window's
// 30 days. Every scope gets it, with a hash that no payload has. A record with that key then goes
// to review, because it may be the owner's resend or another tenant's first message.
func (s *separation) addOwnerless(f *keyFile, former topics.Scope, k Key) error {
	if _, owned := f.owned[digestOf(former, k.Key)]; owned || !isKey(k.Key) {
		return nil
	}
	if len(s.scopes) == 0 {
		return errors.New("the outputs have no record left that names a tenant; list the topic's scopes with --scope")
	}
	s.report.Ownerless++
	if k.Expires.After(s.report.OwnerlessUntil) {
		s.report.OwnerlessUntil = k.Expires.UTC()
	}

	noPayload := [sha256.Size]byte{1}
	for scope := range s.heirsOf(former) {
		if flow, known := s.rules.FlowOn(s.Topic, scope.String()); known && flow.Decide(k.Key).OnDrift != ledger.DriftReview {
			return fmt.Errorf("%s no longer shows whose some keys are, so their next copies need a review; "+
				"give %s on_drift: review for one window, and repeat this command", s.route.Clean, scope)
		}
		if err := f.add(scope, k, noPayload); err != nil {
			return err
		}
	}
	return nil
}
