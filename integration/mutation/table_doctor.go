package main

// doctorControls break the warnings of doctor.
var doctorControls = []control{
	{
		name:    "an alias without its key passed over by doctor",
		file:    "internal/program/command/doctor/deep.go",
		changes: []change{{`where p.alias_of is not null and not exists (`, `where p.alias_of = '' and not exists (`}},
		in:      integration, test: "TestDoctorTellsLedgerAndRedis", says: `is the alias of a key|hdr:alone`,
	},
}
