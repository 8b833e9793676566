package api

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"dedupledger/client"
	"dedupledger/internal/config/auth"
	"dedupledger/internal/feature/audit/keysearch"
)

type fileKeysInput struct {
	RawBody []byte `contentType:"application/octet-stream"`
}

func (s *server) fileKeysRoute() {
	handle(s, &huma.Operation{
		OperationID: "fileKeys", Method: http.MethodPost, Path: "/v1/file-keys",
		Summary:     "List the hash and keys by which to search for a file",
		Description: "Send the file as the body. It is read with the document types of your tenants. Nothing is stored or looked up.",
	}, auth.RoleRead, s.fileKeys, http.StatusRequestEntityTooLarge, http.StatusUnprocessableEntity)
	s.api.OpenAPI().Paths["/v1/file-keys"].Post.RequestBody.Required = false // an empty file has a hash
}

func (s *server) fileKeys(ctx context.Context, in *fileKeysInput) (*output[client.FileKeys], error) {
	release, busy := s.awaitUnpacking(ctx, in.RawBody, nil)
	if busy != nil {
		return nil, busy
	}
	defer release()
	const mostParts = 100
	readers := s.cfg.Flows.Set.ReadersOf(in.RawBody, clientOf(ctx).Tenants)
	return &output[client.FileKeys]{keysearch.File(readers, in.RawBody, mostParts)}, nil
}
