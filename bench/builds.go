package main

import (
	"context"
	"errors"
	"fmt"

	"dedupledger/internal/dev/rig"
)

// newStageWith returns a stage and the named builds, and prints the surroundings. A wrong name
// fails before anything is compiled or started.
func newStageWith(ctx context.Context, o *options, names []string) (s *stage, builds []rig.Binary, err error) {
	builds = make([]rig.Binary, len(names))
	for i, name := range names {
		if builds[i], err = rig.FindBinary(ctx, name); err != nil {
			return nil, nil, err
		}
	}
	if s, err = newStage(ctx, o); err != nil {
		return nil, nil, err
	}
	for i, b := range builds {
		builds[i].Path, err = s.Compile(ctx, b)
		if err != nil {
			return nil, nil, errors.Join(fmt.Errorf("building %s: %w", b.Name, err), s.Close())
		}
	}
	where := s.surroundings(ctx)
	fmt.Printf("%s\n%s\npostgres: %s\n", where.Machine, where.Services, where.Postgres)
	return s, builds, nil
}

// withWorkingTree puts the working tree before the other builds.
func (s *stage) withWorkingTree(others []rig.Binary) []rig.Binary {
	return append([]rig.Binary{{Name: "working tree", Path: s.Dedup}}, others...)
}
