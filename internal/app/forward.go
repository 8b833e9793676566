package app

import (
	"dedupledger/internal/connect/clients"
	"dedupledger/internal/doctor"
	"dedupledger/internal/health"
	"dedupledger/internal/rollout"
)

// Options of the commands.
type (
	DoctorOptions   = doctor.Options
	ActivateOptions = rollout.ActivateOptions
)

// Functions that the commands call.
var (
	KafkaOptions  = clients.KafkaOptions
	ExplainKafka  = clients.ExplainKafka
	AskReady      = health.Check
	MissingRights = doctor.MissingRights
)
