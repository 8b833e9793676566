package query

// typeSQL is the type of the event d. A change has the key of its order, so its envelope comes first.
// An IDoc invoice has a built-in type, which only its key names.
const typeSQL = `coalesce(dedup_type_in(case when not starts_with(d.envelope, 'idoc:') then d.envelope end), dedup_type_in(d.key))`
