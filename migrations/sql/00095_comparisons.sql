-- +goose Up
-- functions: 01b8a699fd5f750b

-- The open items that are held only because their payload's hash differs. dedup_item_changed keeps the rows.
-- plan: nothing
create table dedup_comparison (
    seen_at    timestamptz      not null,
    topic      uuid             not null,
    "offset"   bigint           not null,
    partition  integer          not null,
    account    text collate "C" not null,
    hash_rules text collate "C" not null,
    constraint dedup_comparison_pkey primary key (topic, partition, "offset", seen_at)
);
-- plan: nothing
comment on column dedup_comparison.account is 'tenant:flow';
-- plan: nothing
comment on column dedup_comparison.hash_rules is 'under which the item is known to differ; empty if under none';
-- plan: nothing
create index dedup_comparison_rules on dedup_comparison (account, hash_rules, topic, partition, "offset", seen_at);

-- It reads only the open items, by their index.
-- plan: nothing
-- +goose StatementBegin
do $$
begin
    set local enable_seqscan = off;
    insert into dedup_comparison (seen_at, topic, partition, "offset", account, hash_rules)
    select s.seen_at, s.origin_topic, s.origin_partition, s.origin_offset, split_part(s.scope, ':', 1) || ':' || s.flow,
           case when s.reason = 'hash.not_comparable' then '' else coalesce(substring(s.reason from 'hash\.(.*)'), 'raw') end
    from dedup_sighting s
    where s.state = 'open' and s.status = 'DRIFT' and s.origin_topic is not null
      and (s.reason is null or s.reason = 'alias' or s.reason like 'hash.%')
    on conflict do nothing;
end
$$;
-- +goose StatementEnd
