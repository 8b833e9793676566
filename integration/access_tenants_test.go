package integration

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/feature/api"
)

const allRoles = "[register, read, operate, payload]"

// hub is a server with tokens, each its client's name. The clients "one" and "several"
// have nothing to do with the tenant acme.
type hub struct {
	*bundle
	api *filter
}

func newHub(t *testing.T, env ...string) *hub {
	t.Helper()
	b := newBundle(t, setup{Partitions: 1, Flows: `- {match: "{acme,acm}:as4", window: 9d}`})
	tokens := writeTokens(t, "", tokenEntry("all", "all", `["*"]`, allRoles),
		tokenEntry("one", "one", "[acm]", allRoles), tokenEntry("several", "several", `[acm, "acme-*"]`, allRoles))
	return &hub{b, b.serve(t, append(env, b.reading(), "DEDUP_HTTP_TOKENS_FILE="+tokens)...)}
}

// request sends "METHOD path body" and returns "status body".
func (h *hub) request(t *testing.T, token, request string) string {
	t.Helper()
	parts := strings.SplitN(request+" ", " ", 3)
	r, err := http.NewRequestWithContext(t.Context(), parts[0], h.api.url+parts[1], strings.NewReader(parts[2]))
	require.NoError(t, err)
	r.Header = http.Header{"Authorization": {"Bearer " + token}, "Content-Type": {"application/json"}, "X-Forwarded-User": {"maria"}}
	resp, err := h.api.http.Do(r)
	require.NoError(t, err)
	defer func() { _ = resp.Body.Close() }()
	body, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	return fmt.Sprintf("%d %s", resp.StatusCode, body)
}

// fill gives acme every verdict through both gates, and an act.
func (h *hub) fill(t *testing.T) {
	t.Helper()
	for i, sha := range []string{shaOne, shaTwo, strings.Repeat("3", 64)} {
		body := fmt.Sprintf(`{"scope":"acme:as4","key":"k","payloadSha256":%q,"attempt":"a%d"}`, sha, i)
		require.Regexp(t, "^200 ", h.request(t, "all", "POST "+checkPath+" "+body))
	}
	require.Contains(t, h.request(t, "all", `POST /v1/dismiss {"places":["api:all/a2"],"reason":"INC-88"}`), `"dismissed"`)
	f := h.start(t, 0)
	h.produce(t, order("acme:edifact", "77001", 5), order("acme:edifact", "77001", 6), order("acme:edifact", "77001", 5), cutOrder("acme:edifact", "77002"))
	h.awaitOutputs(t)
	f.term(t)
}

// probes are requests that would tell of what fill makes, or change it.
func (h *hub) probes() []string {
	all := []string{
		"POST " + checkPath + " " + checkBody("k", ""), "POST " + checkPath + `/batch {"items":[` + checkBody("k", "") + `]}`,
		"POST /v1/key?scope=acme:as4 m", "POST /v1/key?scope=acm:as4 m", "GET /v1/flows?scope=acme:as4", "GET /v1/flows?scope=acm:as4",
		"POST /v1/flows/try?scope=acme:as4 m", "POST /v1/flows/try?scope=acm:as4 m", "POST /v1/file-keys m", "GET /v1/whoami", "GET /v1/review/time",
		"GET /v1/flows/warnings?tenant=acme", "GET /v1/flows/topics", "GET /v1/names", "GET /v1/archive", "GET /v1/status", "POST /v1/doctor", "GET /v1/diff?place=" + h.raw[0] + "/0/1&original=" + h.raw[0] + "/0/0",
		"GET /v1/evidence?scope=acme:as4&key=k", "GET /v1/evidence?place=" + h.raw[0] + "/0/1", "GET /v1/diff?place=" + h.raw[0] + "/0/1&original=auto",
		"GET /v1/history?scope=acme:as4&key=k", "GET /v1/explain?scope=acme:as4&key=k", "GET /v1/registrations?scope=acme:as4&key=k",
		"GET /v1/sightings?scope=acme:as4", "GET /v1/actions/1", "GET /v1/gaps", "GET /v1/explain?place=api:all/a0",
		"GET /v1/explain?place=api:all/a1", `POST /v1/dismiss {"places":["api:all/a1","api:all/a2"],"reason":"r"}`,
	}
	for probe := range h.actionProbes() {
		all = append(all, probe)
	}
	for _, list := range []string{
		"registrations?key=k", "registrations?keyPrefix=edifact:", "registrations?payloadSha256=" + shaOne, "sightings?limit=1",
		"sightings?state=open", "sightings?groupBy=key&minRepeats=1", "hours?by=month", "totals?by=month", "actions?limit=1",
		"review?limit=1", "review/counts?groups=true", "partners?by=month", "partners/messages?limit=1",
	} {
		for _, tenant := range []string{"", "&tenant=acme", "&tenant=*", "&tenant=acme*", "&tenant={acme,acm}"} {
			all = append(all, "GET /v1/"+list+tenant)
		}
	}
	for _, place := range []string{h.raw[0] + "/0/1", h.raw[0] + "/0/3", h.duplicates + "/0/0", h.deadLetter + "/0/0"} {
		all = append(all, "GET /v1/explain?place="+place, "GET /v1/sightings/payload?place="+place, `POST /v1/dismiss {"places":["`+place+`"],"reason":"r"}`)
	}
	return append(all, "GET /v1/explain?place="+h.clean[0]+"/0/0", "GET /v1/sightings/payload?place="+h.clean[0]+"/0/0",
		`POST /v1/lookup {"scope":"acme:as4","keys":["k"]}`, `POST /v1/withdraw {"scope":"acme:as4","key":"k","attempt":"a0"}`,
		`POST /v1/review/dismiss {"until":"2999-01-01T00:00:00Z","reason":"r"}`)
}

// actionProbes maps probes to what a token of all tenants gets. They are dry runs, because
// a refused action is audited.
func (h *hub) actionProbes() map[string]string {
	const dry = `,"reason":"r","dryRun":true}`
	return map[string]string{
		`POST /v1/release {"places":["` + h.raw[0] + `/0/1","` + h.duplicates + `/0/0"],"again":true` + dry: `^200 .*acme.*acme`,
		`POST /v1/redrive {"places":["` + h.raw[0] + `/0/3","` + h.deadLetter + `/0/0"]` + dry:              `^200 .*no_unz.*no_unz`,

		`POST /v1/redrive {"reasonCode":"edifact.no_unz"` + dry:                  `^200 .*no_unz`,
		`POST /v1/reject {"place":"` + h.raw[0] + `/0/0"` + dry:                  `^200 .*acme`,
		`POST /v1/reject {"place":"` + h.clean[0] + `/0/0"` + dry:                `^200 .*acme`,
		`POST /v1/reopen {"scope":"acme:as4","key":"k"` + dry:                    `^200 .*acme`,
		`POST /v1/replays {"topic":"` + h.raw[0] + `","offsets":["0:0-3"]` + dry: `^200 .*"new":1,"seen":1,"drift":1,"invalid":1`,

		"GET /v1/replays": "^200 ", "GET /v1/replays/1": "^404 ", `POST /v1/replays/1/cancel {"reason":"r"}`: "^404 ",
		`POST /v1/replays/1/resume {"reason":"r"}`: "^404 ",
	}
}

// seenByOthers are the answers to all probes, without the times that were searched.
func (h *hub) seenByOthers(t *testing.T) map[string]string {
	t.Helper()
	seen := map[string]string{}
	for _, token := range []string{"one", "several"} {
		for _, probe := range h.probes() {
			answer := h.request(t, token, probe)
			require.Regexp(t, "^(200|403|404) ", answer, probe)
			if !strings.Contains(probe, "acme") {
				require.NotContains(t, answer, "acme", probe)
			}
			seen[token+" "+probe] = searchedTimes.ReplaceAllString(answer, "")
		}
	}
	return seen
}

var searchedTimes = regexp.MustCompile(`"(since|until|now)":"[^"]*"`)

// TestServeKeepsTenantsApart: on every endpoint, other tenants' tokens get the same bytes
// before and after acme has data, and change nothing. The control is a token of all
// tenants, which finds acme by the same requests.
func TestServeKeepsTenantsApart(t *testing.T) {
	t.Parallel()
	h := newHub(t)
	before := h.seenByOthers(t)
	h.fill(t)
	const state = `select concat((select array_agg(l::text order by key) from dedup_ledger l),
		(select count(*) from dedup_sighting where state = 'open'), (select count(*) from dedup_action))`
	was := ask[string](t, h.bundle, state)
	require.Equal(t, before, h.seenByOthers(t))
	require.Equal(t, was, ask[string](t, h.bundle, state))

	for _, probe := range h.probes() {
		want := `(?s)^200 .*(acme|UNB\+|NAD\+)`
		if strings.HasPrefix(probe, "POST /v1/lookup") {
			want = `^200 .*"found":true`
		}
		if strings.HasPrefix(probe, "POST /v1/review/dismiss") { // earlier probes have dismissed them all
			want = `^200 .*"more":false`
		}
		if probe == "GET /v1/whoami" || probe == "POST /v1/file-keys m" || probe == "GET /v1/review/time" { // they read no row
			want = "^200 "
		}
		if probe == "GET /v1/flows/topics" { // it names no tenant
			want = "^200 .*" + h.raw[0]
		}
		if strings.HasPrefix(probe, "GET /v1/flows/warnings") { // only a hub with the preset has any
			want = `^200 {"items":\[\]}`
			require.Regexp(t, "^403 ", before["one "+probe])
		}
		if probe == "GET /v1/status" || probe == "POST /v1/doctor" || probe == "GET /v1/gaps" || probe == "GET /v1/archive" { // they are of no tenant
			want = "^200 "
			require.Regexp(t, "^403 ", before["one "+probe])
		}
		require.Regexp(t, cmp.Or(h.actionProbes()[probe], want), h.request(t, "all", probe), probe)
	}
	endpoints, err := api.Endpoints()
	require.NoError(t, err)
	probed := strings.Join(append(h.probes(), feedProbes("", "")...), " ") // feeds need a hub with the preset
	for _, e := range endpoints {
		require.Regexp(t, e.Method+" "+strings.Replace(e.Route, "{id}", "1", 1)+"[ ?]", probed, "no probe")
	}
	t.Logf("%d endpoints, %d requests: the same answers with and without acme's data", len(endpoints), len(before))
}

// TestServeBehindAProxy: the actor is the person that a trusted proxy names, and no other.
//
//suite:full
func TestServeBehindAProxy(t *testing.T) {
	t.Parallel()
	for proxies, actor := range map[string]string{"127.0.0.0/8": "maria", "192.0.2.1": "all"} {
		h := newHub(t, "DEDUP_HTTP_USER_HEADER=X-Forwarded-User", "DEDUP_HTTP_TRUSTED_PROXIES="+proxies)
		h.produce(t, order("acme:edifact", "77001", 5))
		require.Regexp(t, "^200 ", h.request(t, "all", "GET /v1/sightings/payload?place="+h.rawPlaceOf(0)))
		require.Contains(t, h.request(t, "all", "GET /v1/actions"), `"actor":"`+actor+`"`)
	}
}
