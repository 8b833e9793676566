-- +goose Up

-- Recovery looks for the dismissal of each review item that it restores.
-- plan: locks dedup_decision SHARE
-- plan: scans dedup_decision
create index dedup_decision_dismissed on dedup_decision
    ((coalesce(doc#>>'{dismissed,rejection}', doc#>>'{dismissed,origin}'))) where kind = 'dismiss';

-- A tenant's queue must not read the rejections of the others.
-- plan: scans dedup_decision
create index dedup_decision_tenant on dedup_decision (split_part(doc->>'scope', ':', 1)) where item_state = 'open';
