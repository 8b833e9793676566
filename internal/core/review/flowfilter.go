package review

import (
	"errors"
	"strings"
)

// ErrTwoTenants means that a filter's flow is written as tenant:flow, and the filter has another tenant too.
var ErrTwoTenants = errors.New("names another tenant than the filter's; give the flow without its tenant")

// SplitFlow returns the tenant and the flow of a filter. Its flow may be written as tenant:flow, because
// every list shows it so.
func SplitFlow(tenant, flow string) (ownTenant, bareFlow string, err error) {
	named, bare, found := strings.CutLast(flow, ":") // a tenant as its producer wrote it may have a colon
	switch {
	case !found || named == "" || bare == "":
		return tenant, flow, nil
	case tenant != "" && tenant != named:
		return tenant, flow, ErrTwoTenants
	}
	return named, bare, nil
}
