// Package consumer tests the built program as its user sees it: a consumer of clean must end in
// the same state as one that read the source without its injected duplicates, or an open review
// item must name the difference. And new documents, declared changes and reports of a state must
// open no review item.
//
// The other campaigns check that each record has one output, which a wrong SEEN also has. Here
// partners send documents with repairs, corrections and changes back, and a connector sends
// changes of rows and restarts. The consumers parse payloads themselves and share no code with
// the filter. The lives_ files draw a hub's imports, rule changes, releases, answers, rejections,
// kills and restores between the copies.
//
//	go test ./integration/consumer -seed 100 -seeds 500
//	go test ./integration/consumer -run ItsLife -seeds 200
//	go test -tags tools ./integration/consumer -run Release -v
package consumer
