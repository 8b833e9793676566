package doctor

const areaDrained = "drained"

// JudgeDrained reports whether every raw partition is fully processed and none is
// blocked, so that the topics can be retired.
func (p *Positions) JudgeDrained() (fs Findings) {
	waiting := 0
	for i := range p.Partitions {
		part := &p.Partitions[i]
		before := len(fs)
		p.judgeBlocked(&fs, part, true)
		if len(fs) > before {
			continue
		}
		why := part.undrained()
		if why == "" {
			continue
		}
		if waiting++; waiting <= maxNamed {
			fs.add(Fail, areaDrained, "stop the senders, let the filter run until nothing is left, then stop it", "%s: %s", part, why)
		}
	}
	if waiting > maxNamed {
		fs.add(Fail, areaDrained, "", "and %d more partitions", waiting-maxNamed)
	}
	return fs.orOK(areaDrained, "%s of %s filtered to the end: committed = decided = end, none blocked", counted(len(p.Partitions), "partition"), counted(len(p.topics()), "raw topic"))
}

func (p *Positions) topics() map[string]bool {
	all := map[string]bool{}
	for i := range p.Partitions {
		all[p.Partitions[i].Topic] = true
	}
	return all
}

// undrained returns why the partition is not drained, or "".
func (p *Partition) undrained() string {
	switch row := p.Row; {
	case p.Open:
		return "an open transaction holds the group's offset"
	case p.Stable < p.End:
		return "a sender's transaction is open"
	case row == nil && p.Start == p.End:
		return "" // the log is empty
	case row == nil:
		return "no record has been filtered yet"
	case row.Committed == row.Decided && row.Committed.Offset >= p.End:
		return "" // whatever the group's offset says
	case p.isForeign():
		return "another tool set the group's offset: run the filter until it has committed"
	case p.Stand.Recovers:
		return "PostgreSQL is missing commits that Kafka has: run the filter"
	case row.Committed.Offset < p.End && p.committed() >= p.End:
		return "filtered to the end, but the ledger has not recorded that yet: start and stop the filter"
	case row.Committed.Offset < p.End:
		return counted(int(p.End-p.committed()), "offset") + " left"
	}
	return "records were decided and not committed"
}
