package archive

import (
	"context"
	"fmt"
	"slices"
	"time"
)

// exportOptions say how exportMonth treats a month.
type exportOptions struct {
	sources   []source
	selection selection
	lasting   bool // the files will be the only copy
}

// exportMonth exports, compares and publishes a month. It returns nil for an empty detached part.
func (v *inventory) exportMonth(ctx context.Context, month Month, o exportOptions) (*manifest, error) {
	g, sources, err := v.merge(ctx, month, o.sources, o.selection)
	defer g.close(ctx)
	if err != nil || o.selection == selectMissing && g.rows == 0 {
		return nil, err
	}
	if o.selection == selectExported && len(g.missing) > 0 {
		return nil, fmt.Errorf("%w, because %s is missing; %s", errNotTrimmed, g.missing[0].name(month), adviceOnLoss)
	}
	e := v.newExporter(v.Store, month, true)
	m := e.manifest
	e.lasting, m.Detached, m.Lock = o.lasting, o.selection.detaches(), v.Store.LockMode()
	for _, earlier := range g.exported {
		m.RetainUntil = later(m.RetainUntil, earlier.keepUntil).UTC()
	}
	if err := e.write(ctx, sources); err != nil {
		return nil, err
	}
	if m.Detached && m.Rows[kindLedger]+m.Rows[kindSighting] == 0 {
		return nil, nil
	}
	if err := e.compare(ctx); err != nil {
		return nil, err
	}
	if err := v.holdExport(ctx, m); err != nil {
		return nil, err
	}
	v.step(string(month)+": writing the manifest", 0)
	if m.Detached {
		m.Part = v.nextPart(month)
		err = v.publish(ctx, m)
	} else if err = g.checkMissing(m); err == nil {
		err = v.replaceExports(ctx, m, g.exported)
	}
	if err != nil {
		return nil, err
	}
	return m, v.checkChain(ctx, v.chain[m.Sequence-1:m.Sequence], o.lasting, true)
}

func (v *inventory) nextPart(month Month) (part int) {
	for _, m := range v.chain.current(month) {
		part = max(part, m.Part)
	}
	return part + 1
}

// replaceExports publishes m in place of the month's exported parts, whose rows it holds,
// unless an earlier run published the same. Further exported parts are emptied.
func (v *inventory) replaceExports(ctx context.Context, m *manifest, earlier chain) error {
	m.Part = v.nextPart(m.Month)
	for _, x := range v.chain.parts(m.Month, stateExported) {
		m.Part = min(m.Part, x.Part)
	}
	same := slices.IndexFunc(earlier, func(x *manifest) bool {
		return x.Part == m.Part && x.Lock == m.Lock && x.RetainUntil.Equal(m.RetainUntil) &&
			slices.EqualFunc(x.Files, m.Files, func(a, b *file) bool { return a.SHA256 == b.SHA256 })
	})
	if same >= 0 {
		m.Sequence = earlier[same].Sequence
	} else if err := v.publish(ctx, m); err != nil {
		return err
	}
	for _, x := range v.chain.parts(m.Month, stateExported) {
		if x.Part == m.Part || slices.ContainsFunc(earlier, func(e *manifest) bool { return e.Sequence == x.Sequence && len(e.all) == 0 }) {
			continue
		}
		if err := v.publish(ctx, &manifest{Month: m.Month, Part: x.Part, Columns: m.Columns, RetainUntil: m.RetainUntil}); err != nil {
			return err
		}
	}
	return nil
}

// publish appends m to the chain, reads it back and enters it in the catalog.
func (v *inventory) publish(ctx context.Context, m *manifest) (err error) {
	if m.CreatedAt, err = v.now(ctx); err != nil {
		return err
	}
	m.Format, m.Ledger, m.Sequence, m.Previous, m.Lock = formatVersion, v.self.Ledger, len(v.chain)+1, v.chain.hash(len(v.chain)), v.Store.LockMode()
	until := later(m.RetainUntil, m.CreatedAt.Add(v.Retention))
	if m.Erased != "" {
		m.RetainUntil = until.Truncate(time.Second)
	}
	hash, err := v.append(ctx, manifestName(m.Sequence), m, until)
	if err != nil {
		return err
	}
	stored, err := v.readManifest(ctx, m.Sequence, hash)
	if err != nil {
		return err
	}
	return v.record(ctx, stored)
}
