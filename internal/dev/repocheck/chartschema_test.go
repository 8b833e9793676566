package repocheck

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/config"
)

type schema = map[string]any

func closedObject(properties schema) schema {
	return schema{"type": "object", "additionalProperties": false, "properties": properties}
}

// settingsSchema checks names and shapes. The program checks the values, in the first hook.
func settingsSchema() schema {
	top := schema{"flows": schema{"type": "array"}, "document_types": schema{"type": "array"}}
	for _, k := range config.Keys() {
		at, names := top, strings.Split(k.Path, ".")
		for _, name := range names[:len(names)-1] {
			if at[name] == nil {
				at[name] = closedObject(schema{})
			}
			at = at[name].(schema)["properties"].(schema)
		}
		at[names[len(names)-1]] = schema{"type": map[setting.Shape]any{
			setting.Scalar: []string{"string", "number", "boolean"}, setting.List: "array", setting.Map: "object",
		}[k.Default.Shape]}
	}
	return closedObject(top)
}

// valueSchema derives a chart value's schema from its default. An empty map takes any keys.
func valueSchema(name string, value any) schema {
	switch name {
	case "config":
		return settingsSchema()
	case "resources":
		return closedObject(schema{"requests": schema{"type": "object"}, "limits": schema{"type": "object"}})
	case "securityContext":
		return schema{"type": "object"}
	case "pullPolicy":
		return schema{"enum": []string{"Always", "IfNotPresent", "Never"}}
	}
	switch v := value.(type) {
	case schema:
		if len(v) == 0 {
			return schema{"type": "object"}
		}
		properties := schema{}
		for name, value := range v {
			properties[name] = valueSchema(name, value)
		}
		return closedObject(properties)
	case []any:
		return schema{"type": "array"}
	case bool:
		return schema{"type": "boolean"}
	case int:
		return schema{"type": "integer", "minimum": 0}
	}
	return schema{"type": "string"}
}

// The schema makes Helm refuse a misspelt value or setting.
func TestConfigurationPageAsHelmSchema(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile(filepath.Join(root, "deploy/helm/values.yaml"))
	require.NoError(t, err)
	values := schema{"global": schema{}} // Helm adds it to a subchart
	require.NoError(t, yaml.Unmarshal(text, &values))
	s := valueSchema("", values)
	s["$comment"] = "Generated from values.yaml and the settings by `make chart`."
	text, err = json.MarshalIndent(s, "", "  ")
	require.NoError(t, err)
	requireMade(t, "deploy/helm/values.schema.json", regexp.MustCompile(`\{[^{}]*\}`).ReplaceAllStringFunc(string(text), func(leaf string) string {
		return strings.Join(strings.Fields(leaf), " ")
	})+"\n")
}
