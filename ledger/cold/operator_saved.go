package cold

import (
	"context"

	"dedupledger/internal/core/state"
)

// HasItemsToSave reports whether ItemsToSave would return any.
func (s ActionStore) HasItemsToSave(ctx context.Context) (due bool, err error) {
	err = s.ask(ctx, "looking for items to save", &due, `select (min(due_at) <= now()) is true from dedup_unsaved`)
	return due, err
}

// CountUnsavedItems runs state.UnsavedItemsSQL.
func (s ActionStore) CountUnsavedItems(ctx context.Context) (n int64, err error) {
	err = s.ask(ctx, "counting the unsaved items", &n, state.UnsavedItemsSQL)
	return n, err
}

// ItemsToSave returns the next open items whose records are due. Unless ItemsSaved names one, it is returned again later.
func (s ActionStore) ItemsToSave(ctx context.Context, limit int) (items []state.UnsavedItem, err error) {
	err = s.run(ctx, "listing the items to save", `select dedup_items_to_save($1::jsonb::integer)`, limit, &items)
	return items, err
}

// It waits for no row; see dedup_items_to_save.
const itemsSavedSQL = `
delete from dedup_unsaved where ctid = any(array(
    select u.ctid
    from jsonb_to_recordset($1::jsonb) x ("topicId" uuid, partition integer, "offset" bigint, "seenAt" timestamptz),
         lateral (select u.ctid from dedup_unsaved u
                  where (u.topic, u.partition, u."offset", u.seen_at) = (x."topicId", x.partition, x."offset", x."seenAt")
                  for update skip locked) u))`

// ItemsSaved takes items off the queue.
func (s ActionStore) ItemsSaved(ctx context.Context, items []state.ItemID) error {
	if len(items) == 0 {
		return nil
	}
	return s.run(ctx, "noting saved items", itemsSavedSQL, items)
}

// FollowSavedTopic returns how far the items topic is indexed. It starts again if the topic was replaced.
func (s ActionStore) FollowSavedTopic(ctx context.Context, log state.SavedLog) (p state.SavedProgress, err error) {
	err = s.run(ctx, "reading the progress in the items topic", `select dedup_follow_saved_topic($1::jsonb)`, log, &p)
	return p, err
}

// IndexSaved applies a page, unless it does not start at the applied offset.
func (s ActionStore) IndexSaved(ctx context.Context, page *state.SavedPage) (applied bool, err error) {
	err = s.run(ctx, "indexing the items topic", `select dedup_index_saved($1::jsonb)`, page, &applied)
	return applied, err
}

// SavedToDelete checks the next saved records that are due.
func (s ActionStore) SavedToDelete(ctx context.Context, log state.SavedLog) (c state.SavedCheck, err error) {
	err = s.run(ctx, "checking saved records", `select dedup_saved_to_delete($1::jsonb)`, log, &c)
	return c, err
}

// Several items can have saved one record. Their parts are equal, so any will do.
const savedPartsSQL = `
select jsonb_agg(jsonb_build_object(
    'key', key, 'at', jsonb_build_object('topic', topic, 'offset', "offset"), 'part', part, 'parts', parts, 'sourceTopicId', source_topic,
    'source', jsonb_build_object('topic', source_name, 'partition', source_partition, 'offset', source_offset)) order by source_topic, part)
from (select distinct on (s.source_topic, s.part) s.* from dedup_saved s
      where s.source_offset = $3 and s.source_partition = $2 and $1 in (s.source_name, s.source_topic::text)
      order by s.source_topic, s.part, s.check_at desc) s`

// SavedParts returns the parts of the records that were saved from an address, whose topic is a name or an ID.
// They are sorted by topic ID and part.
func (s ActionStore) SavedParts(ctx context.Context, at state.Address) (parts []state.SavedPart, err error) {
	err = s.read(ctx, "looking up a saved record", savedPartsSQL, []any{at.Topic, at.Partition, at.Offset}, &parts)
	return parts, err
}

const savedSourcesSQL = `
select jsonb_agg(found.source order by q.n)
from jsonb_array_elements($1::jsonb) with ordinality q (doc, n)
left join lateral (
    select jsonb_build_object('topic', s.source_topic, 'partition', s.source_partition, 'offset', s.source_offset) as source
    from ((select s.* from dedup_saved s
           where (s.item_offset, s.item_topic, s.item_partition)
                 = ((q.doc#>>'{item,offset}')::bigint, (q.doc#>>'{item,topicId}')::uuid, (q.doc#>>'{item,partition}')::integer)
             and s.role = q.doc->>'role' and (s.payload_sha256 = decode(q.doc->>'sha256', 'hex')) is not false
           order by s.seen_at desc)
          union all
          select s.* from dedup_saved s
          where s.payload_sha256 = decode(q.doc->>'sha256', 'hex') and (s.tenant = q.doc->>'tenant') is true) s
    limit 1) found on true`

// SavedSources returns, for each query, the address that its record was saved from, by topic ID, or nil.
func (s ActionStore) SavedSources(ctx context.Context, queries []state.SavedQuery) (sources []*state.Address, err error) {
	if len(queries) == 0 {
		return nil, nil
	}
	err = s.run(ctx, "looking up saved records", savedSourcesSQL, queries, &sources)
	return sources, err
}
