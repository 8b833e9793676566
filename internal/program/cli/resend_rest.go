package cli

import (
	"context"
	"net/http"

	"dedupledger/client"
)

// withRest sends first, and then requests the records for which the server had no time left, as
// when they are large or it is busy. It ends when a request gets no further.
func (r *resendCommand) withRest(first resendCall, byPlace func(places []string) resendCall) resendCall {
	return func(ctx context.Context, server *apiClient) (*client.ResendResponse, error) {
		answer, err := first(ctx, server)
		if err != nil {
			return nil, err
		}

		for asked := len(answer.Items); ; {
			rest := unreached(answer.Items)
			if len(rest) == 0 || len(rest) == asked {
				return answer, nil
			}
			asked = len(rest)

			r.p.progress("asking again for the records that the server has not read: %d", asked)
			var places []string
			for _, x := range rest {
				places = append(places, x.Place)
			}

			// After an error these keep their problems, and the others' results are still printed.
			again, err := byPlace(places)(ctx, server)
			if err == nil && len(again.Items) == asked {
				for i, x := range rest {
					*x = again.Items[i]
				}
			}
		}
	}
}

// unreached returns the results that the server has failed to handle. To keep the order of records,
// it leaves out those before one that was just sent.
func unreached(results []client.ResendResult) (rest []*client.ResendResult) {
	for i := range results {
		switch x := &results[i]; {
		case x.Problem != nil && x.Problem.Status >= http.StatusInternalServerError:
			rest = append(rest, x)
		case x.Problem == nil && x.State != client.StateOpen && !x.Repeated:
			rest = nil
		}
	}
	return rest
}
