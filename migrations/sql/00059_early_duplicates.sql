-- +goose Up
-- functions: f3e027c497b111a1

-- Recovery counts the duplicates that were recovered before their original.
