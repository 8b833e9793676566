-- +goose Up
-- +goose StatementBegin

-- As in migration 9, but a failing destination is probed with its least-tried message, because the
-- failures may be caused by the content of the others. The hash breaks ties, so that a run of bad
-- messages is not probed one by one. The limit bounds the work in a long backlog.
create or replace function dedup_outbox_pick(partners text[], own text[], busy jsonb, held jsonb, room int, partner_room int, out ids bigint[], out routes jsonb)
language plpgsql as $$
declare
  m record;
  total bigint := 0;
  its bigint;
begin
  ids := '{}';
  routes := '{}';
  if held <> '{}' then
    total := (select sum(value::bigint) from jsonb_each_text(held));
  end if;
  for m in
    select a.partner, a.route, due.id, due.size
    from (
      select partner, failures > 0 as failing, case when failures > 0 then 1 else partner_room end - coalesce((busy ->> partner)::int, 0) as free,
        case when failures > 0 or url || dir || topic <> '' then
          jsonb_build_object('url', url, 'dir', dir, 'suffix', suffix, 'topic', topic, 'scope', scope, 'failures', failures) end as route
      from dedup_outbox_agreement
      where (partners is null or partner = any(partners)) and coalesce(greatest(paused_until, retry_after) <= now(), true)
        and case when own is null then url || dir || topic <> '' else url || dir || topic = '' or array[url, dir, topic] = own end
      order by random()) a,
    lateral (
      select * from (
        select id, length(payload) as size from dedup_outbox
        where due_at <= now() and id = (
          select id from dedup_outbox where partner = a.partner and finished_at is null and seq is not null order by seq limit 1)
        for update skip locked) head
      union all
      select * from (
        select id, length(payload) from dedup_outbox
        where not a.failing and partner = a.partner and finished_at is null and seq is null and due_at <= now()
        order by due_at limit greatest(0, least(room, a.free))
        for update skip locked) unordered
      union all
      select * from (
        select id, length(payload) from dedup_outbox
        where a.failing and a.free > 0 and due_at <= now() and id = any(array(
          select id from dedup_outbox where partner = a.partner and finished_at is null and seq is null and due_at <= now()
          order by due_at limit 10000))
        order by attempts, hashint8(id) limit 1
        for update skip locked) probe
    ) due
  loop
    if m.size > 32 << 10 then
      its := coalesce((held ->> m.partner)::bigint, 0);
      continue when total >= 40 << 20 or its >= 8 << 20;
      held := held || jsonb_build_object(m.partner, its + m.size);
      total := total + m.size;
    end if;
    if m.route is not null and not routes ? m.partner then
      routes := routes || jsonb_build_object(m.partner, m.route);
    end if;
    ids := array_append(ids, m.id);
    exit when cardinality(ids) >= room;
  end loop;
end $$;

-- +goose StatementEnd
