package kubernetes

import (
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
)

// These types have only the fields that the manifests use, so a misspelt field
// fails to decode. A real API server validates the rest.

func decodeStrict[T any](text string, into *[]T) error {
	d := yaml.NewDecoder(strings.NewReader(text))
	d.KnownFields(true)
	*into = append(*into, *new(T))
	return d.Decode(&(*into)[len(*into)-1])
}

type header struct {
	APIVersion string `yaml:"apiVersion"`
	Kind       string
	Metadata   metadata
}

type metadata struct {
	Name, Namespace     string
	Labels, Annotations map[string]string
}

type object[Spec any] struct {
	header `yaml:",inline"`
	Spec   Spec
}

// configMap is a ConfigMap or a Secret.
type configMap struct {
	header `yaml:",inline"`
	Data   map[string]string
}

type selector struct {
	MatchLabels map[string]string `yaml:"matchLabels"`
}

// workload is a StatefulSet or a Deployment.
type workload = object[struct {
	ServiceName         string `yaml:"serviceName"`
	Replicas            int
	PodManagementPolicy string                `yaml:"podManagementPolicy"`
	UpdateStrategy      struct{ Type string } `yaml:"updateStrategy"`
	MinReadySeconds     int                   `yaml:"minReadySeconds"`
	Strategy            struct {
		Type          string
		RollingUpdate struct {
			MaxUnavailable *int `yaml:"maxUnavailable"`
			MaxSurge       int  `yaml:"maxSurge"`
		} `yaml:"rollingUpdate"`
	}
	Selector selector
	Template podTemplate
}]

type jobSpec struct {
	BackoffLimit          int `yaml:"backoffLimit"`
	ActiveDeadlineSeconds int `yaml:"activeDeadlineSeconds"`
	Template              podTemplate
}

type job = object[jobSpec]

type cronJob = object[struct {
	Suspend           bool
	Schedule          string
	TimeZone          string                 `yaml:"timeZone"`
	ConcurrencyPolicy string                 `yaml:"concurrencyPolicy"`
	JobTemplate       struct{ Spec jobSpec } `yaml:"jobTemplate"`
}]

type service = object[struct {
	Type                     string
	ClusterIP                string `yaml:"clusterIP"`
	PublishNotReadyAddresses bool   `yaml:"publishNotReadyAddresses"`
	Selector                 map[string]string
	Ports                    []struct {
		Name       string
		Port       int
		TargetPort string `yaml:"targetPort"`
	}
}]

type budget = object[struct {
	MaxUnavailable             int    `yaml:"maxUnavailable"`
	UnhealthyPodEvictionPolicy string `yaml:"unhealthyPodEvictionPolicy"`
	Selector                   selector
}]

type networkPolicy = object[struct {
	PodSelector     selector `yaml:"podSelector"`
	PolicyTypes     []string `yaml:"policyTypes"`
	Ingress, Egress []struct {
		From []struct {
			NamespaceSelector selector `yaml:"namespaceSelector"`
		}
		To []struct {
			IPBlock struct{ CIDR string } `yaml:"ipBlock"`
		}
		Ports []struct{ Port, Protocol string }
	}
}]

type podTemplate struct {
	Metadata metadata
	Spec     podSpec
}

type podSpec struct {
	ServiceAccountName            string `yaml:"serviceAccountName"`
	RestartPolicy                 string `yaml:"restartPolicy"`
	TerminationGracePeriodSeconds int    `yaml:"terminationGracePeriodSeconds"`
	AutomountServiceAccountToken  *bool  `yaml:"automountServiceAccountToken"`
	EnableServiceLinks            *bool  `yaml:"enableServiceLinks"`
	SecurityContext               struct {
		RunAsNonRoot   bool                  `yaml:"runAsNonRoot"`
		RunAsUser      int                   `yaml:"runAsUser"`
		RunAsGroup     int                   `yaml:"runAsGroup"`
		FSGroup        int                   `yaml:"fsGroup"`
		SeccompProfile struct{ Type string } `yaml:"seccompProfile"`
	} `yaml:"securityContext"`
	TopologySpreadConstraints []struct {
		MaxSkew           int      `yaml:"maxSkew"`
		TopologyKey       string   `yaml:"topologyKey"`
		WhenUnsatisfiable string   `yaml:"whenUnsatisfiable"`
		LabelSelector     selector `yaml:"labelSelector"`
	} `yaml:"topologySpreadConstraints"`
	InitContainers []container `yaml:"initContainers"`
	Containers     []container
	Volumes        []volume
}

type container struct {
	Name, Image     string
	ImagePullPolicy string `yaml:"imagePullPolicy"`
	Args            []string
	Env             []struct{ Name, Value string }
	Ports           []struct {
		Name          string
		ContainerPort int `yaml:"containerPort"`
	}
	LivenessProbe   probe `yaml:"livenessProbe"`
	ReadinessProbe  probe `yaml:"readinessProbe"`
	Resources       struct{ Requests, Limits struct{ CPU, Memory string } }
	SecurityContext struct {
		AllowPrivilegeEscalation *bool `yaml:"allowPrivilegeEscalation"`
		ReadOnlyRootFilesystem   bool  `yaml:"readOnlyRootFilesystem"`
		Capabilities             struct{ Drop []string }
	} `yaml:"securityContext"`
	VolumeMounts []struct {
		Name      string
		MountPath string `yaml:"mountPath"`
		ReadOnly  bool   `yaml:"readOnly"`
	} `yaml:"volumeMounts"`
}

type probe struct {
	HTTPGet          struct{ Path, Port string } `yaml:"httpGet"`
	PeriodSeconds    int                         `yaml:"periodSeconds"`
	TimeoutSeconds   int                         `yaml:"timeoutSeconds"`
	FailureThreshold int                         `yaml:"failureThreshold"`
}

type volume struct {
	Name      string
	ConfigMap struct{ Name string } `yaml:"configMap"`
	Secret    struct {
		SecretName string `yaml:"secretName"`
	}
	Claim struct {
		Name string `yaml:"claimName"`
	} `yaml:"persistentVolumeClaim"`
	Projected struct {
		DefaultMode int `yaml:"defaultMode"`
		Sources     []struct {
			Secret struct {
				Name  string
				Items []item
			}
		}
	}
}

type item struct{ Key, Path string }

// mebibytes reads 256Mi or 1Gi, also with GOMEMLIMIT's final B. Anything else is 0.
func mebibytes(quantity string) int {
	for unit, factor := range map[string]int{"Mi": 1, "Gi": 1024} {
		if number, ok := strings.CutSuffix(strings.TrimSuffix(quantity, "B"), unit); ok {
			n, _ := strconv.Atoi(number)
			return n * factor
		}
	}
	return 0
}
