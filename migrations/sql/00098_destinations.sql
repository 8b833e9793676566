-- +goose Up

-- plan: nothing
create table dedup_destination (
    imported    boolean not null default false,
    tenant_flow text collate "C" not null,
    topic       text collate "C" not null,
    scope       text collate "C" not null,
    clean       text collate "C",
    constraint dedup_destination_pkey primary key (tenant_flow, topic)
);

-- Every topic that has made a row in a flow's own ledger scope keeps that scope.
-- plan: scans dedup_ledger
insert into dedup_destination (tenant_flow, topic, scope)
select distinct r.scope, p.topic, r.scope
from (select distinct d.scope, d.flow, d.origin_topic from dedup_ledger d) r
cross join lateral (select p.topic from dedup_position p where p.topic_id = r.origin_topic limit 1) p
where r.flow = split_part(r.scope, ':', 2);
