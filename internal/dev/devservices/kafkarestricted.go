package devservices

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/sethvargo/go-retry"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"dedupledger/internal/base/wait"
	"dedupledger/internal/core/acl"
)

// Users of the listener RESTRICTED that a broker of ours has beside PLAINTEXT
// where KafkaOptions.Restricted is set: SASL_PLAINTEXT with PLAIN. They may do
// what they are granted and nothing else; on PLAINTEXT everybody is the super
// user ANONYMOUS, so that tests look on unhindered.
const (
	UserFilter = "filter" // runs
	UserMaker  = "maker"  // makes topics
)

// RestrictedPassword is a user's on the listener RESTRICTED.
func RestrictedPassword(user string) string { return user + "-secret" }

// restrictedPort is the index of the listener RESTRICTED among a broker's ports.
const restrictedPort = 2

// RestrictedAddr is host:port of the listener RESTRICTED.
func (k *Kafka) RestrictedAddr() string { return address(k.ports[restrictedPort]) }

func restrictedProperties(ports []int, plain string) string {
	restricted := address(ports[restrictedPort])
	login := plainLogin([]KafkaUser{
		{Name: UserFilter, Password: RestrictedPassword(UserFilter), Mechanism: MechanismPlain},
		{Name: UserMaker, Password: RestrictedPassword(UserMaker), Mechanism: MechanismPlain},
	})
	return strings.Join([]string{
		"listeners=PLAINTEXT://" + address(ports[0]) + ",CONTROLLER://" + address(ports[1]) + ",RESTRICTED://" + restricted,
		"advertised.listeners=PLAINTEXT://" + plain + ",RESTRICTED://" + restricted,
		"listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,RESTRICTED:SASL_PLAINTEXT",
		"inter.broker.listener.name=PLAINTEXT",
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
		"allow.everyone.if.no.acl.found=false",
		"super.users=" + superUsers(nil),
		"sasl.enabled.mechanisms=" + MechanismPlain,
		"listener.name.restricted.plain.sasl.jaas.config=" + login,
	}, "\n") + "\n"
}

// Grant creates ACLs for a user and waits until they apply. It sends one
// request, because a broker forwards requests to the controller one at a time.
func Grant(ctx context.Context, client kmsg.Requestor, user string, entries ...acl.Entry) error {
	req := kmsg.NewPtrCreateACLsRequest()
	for _, e := range entries {
		req.Creations = append(req.Creations, binding(user, e))
	}
	resp, err := req.RequestWith(ctx, client)
	if err != nil {
		return fmt.Errorf("creating ACLs for %s: %w", user, err)
	}
	for i, r := range resp.Results {
		if err := kerr.ErrorForCode(r.ErrorCode); err != nil {
			return fmt.Errorf("granting %s to %s: %w", entries[i], user, err)
		}
	}
	return awaitACLs(ctx, client, user, entries, true)
}

// Revoke deletes all the ACLs that exist, and fails if one did not.
func Revoke(ctx context.Context, client kmsg.Requestor, user string, entries ...acl.Entry) error {
	req := kmsg.NewPtrDeleteACLsRequest()
	for _, e := range entries {
		b := binding(user, e)
		req.Filters = append(req.Filters, kmsg.DeleteACLsRequestFilter{
			ResourceType: b.ResourceType, ResourceName: &b.ResourceName, ResourcePatternType: b.ResourcePatternType,
			Principal: &b.Principal, Host: &b.Host, Operation: b.Operation, PermissionType: b.PermissionType,
		})
	}
	resp, err := req.RequestWith(ctx, client)
	if err != nil {
		return fmt.Errorf("deleting ACLs of %s: %w", user, err)
	}
	for i, r := range resp.Results {
		err := kerr.ErrorForCode(r.ErrorCode)
		if err == nil && len(r.MatchingACLs) != 1 {
			err = fmt.Errorf("%d ACLs match", len(r.MatchingACLs))
		}
		if err != nil {
			return fmt.Errorf("revoking %s from %s: %w", entries[i], user, err)
		}
	}
	return awaitACLs(ctx, client, user, entries, false)
}

// awaitACLs waits until the broker has caught up with the controller, which takes
// seconds while it creates topics.
func awaitACLs(ctx context.Context, client kmsg.Requestor, user string, entries []acl.Entry, present bool) error {
	return retry.Do(ctx, wait.AtMost(time.Minute, retry.NewConstant(50*time.Millisecond)), func(ctx context.Context) error {
		for _, e := range entries {
			b := binding(user, e)
			resp, err := (&kmsg.DescribeACLsRequest{
				ResourceType: b.ResourceType, ResourceName: &b.ResourceName, ResourcePatternType: b.ResourcePatternType,
				Principal: &b.Principal, Host: &b.Host, Operation: b.Operation, PermissionType: b.PermissionType,
			}).RequestWith(ctx, client)
			if err != nil {
				return fmt.Errorf("reading ACLs of %s: %w", user, err)
			}
			if (len(resp.Resources) > 0) != present {
				return retry.RetryableError(fmt.Errorf("the broker has not applied the change of %s for %s", e, user))
			}
		}
		return nil
	})
}

func binding(user string, e acl.Entry) kmsg.CreateACLsRequestCreation {
	b := kmsg.CreateACLsRequestCreation{
		Principal: "User:" + user, Host: "*", PermissionType: kmsg.ACLPermissionTypeAllow,
		ResourceName: e.Name.Text, ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral,
	}
	if e.Name.Prefixed {
		b.ResourcePatternType = kmsg.ACLResourcePatternTypePrefixed
	}
	b.ResourceType = map[acl.Resource]kmsg.ACLResourceType{
		acl.Topic: kmsg.ACLResourceTypeTopic, acl.Group: kmsg.ACLResourceTypeGroup, acl.TransactionalID: kmsg.ACLResourceTypeTransactionalId,
	}[e.Resource]
	b.Operation = map[acl.Operation]kmsg.ACLOperation{
		acl.Read: kmsg.ACLOperationRead, acl.Write: kmsg.ACLOperationWrite, acl.Create: kmsg.ACLOperationCreate,
		acl.Describe: kmsg.ACLOperationDescribe, acl.DescribeConfigs: kmsg.ACLOperationDescribeConfigs,
	}[e.Operation]
	return b
}
