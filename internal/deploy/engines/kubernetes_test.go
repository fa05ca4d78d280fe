// This file tests the manifests for Kubernetes.

package engines

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/deploy/topics"
	"github.com/stateful-entities/sfc/internal/project/module"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

func manifestsOf(id string, options map[string]string, webhooks bool) string {
	return string(Kubernetes(topics.Prefix(id), options, webhooks)["kubernetes/servers.yaml"])
}

// A deployment whose name changes leaves its volumes behind.
func TestKubernetesNamesAreStable(t *testing.T) {
	for base, want := range map[string]string{
		"shop": "shop", "_My-shop.eu": "my-shop-eu", "1e3": "sfc1e3", "_": "sfc", "café": "caf-e9", strings.Repeat("a", 99): strings.Repeat("a", 43),
	} {
		assert.Equal(t, want+"-1a2b3c4d", dnsLabel(topics.Escape(base)+"-1a2b3c4d"))
	}
}

func TestKubernetesFollowsTheOptions(t *testing.T) {
	plain := manifestsOf("shop", nil, false)
	text := manifestsOf("shop", map[string]string{"drain-timeout": "2m", "kafka": odd, "kafka-ca": odd, "peer-ca": odd, "kafka-token-url": "file:///t"}, true)
	for _, want := range []string{
		"terminationGracePeriodSeconds: 150\n", `SFC_KAFKA_CA, value: "/secrets/kafka-ca"`, `SFC_PEER_CA, value: "/secrets/peer-ca"`,
		`SFC_KAFKA_TOKEN_URL, value: "file:///secrets/kafka-token-url"`, `SFC_WEBHOOK_SECRETS, value: "/webhooks"`, "optional: false",
	} {
		assert.Contains(t, text, want)
		assert.NotContains(t, plain, want)
	}
	assert.NotContains(t, text, "HOME")
}

func TestKubernetesSpreadsPodsAndAllowsDrains(t *testing.T) {
	text := manifestsOf("shop", nil, false)
	assert.Regexp(t, `minDomains: 2\n +whenUnsatisfiable: DoNotSchedule\n`, text)
	assert.Contains(t, text, "\n  unhealthyPodEvictionPolicy: AlwaysAllow\n")
}

func TestKubernetesTypes(t *testing.T) {
	sample.With(t, sample.Engines)
	const source = "../../../scripts/kubecheck"
	module.Changed(module.Sources(source)) // for Go's test cache
	exe := filepath.Join(t.TempDir(), "kubecheck")
	out, err := exec.CommandContext(t.Context(), "go", "build", "-C", source, "-o", exe).CombinedOutput()
	require.NoError(t, err, "%s", out)
	check := func(text string) (string, error) {
		cmd := exec.CommandContext(t.Context(), exe)
		cmd.Stdin = strings.NewReader(text)
		out, err := cmd.CombinedOutput()
		return string(out), err
	}
	for _, id := range []string{"example.com/shop", "", "1e3", "_My.shop", odd, strings.Repeat("long_", 60)} {
		for name, options := range composeOptions {
			out, err := check(manifestsOf(id, options, name == "large"))
			require.NoError(t, err, out)
			assert.Equal(t, "StatefulSet\nService\nService\nPodDisruptionBudget\n", out)
		}
	}
	for _, x := range []struct{ right, wrong, want string }{
		{"readinessProbe", "readynessProbe", "unknown field"},
		{"clusterIP", "clusterIp", "unknown field"},
		{"readinessProbe", "livenessProbe", "already set"},
		{`"true"`, "true", "cannot unmarshal"},
		{"20Gi", "20GB", "quantities"},
		{"policy/v1", "policy/v2", "no kind"},
		{"name: shop", "name: Shop", "invalid name"},
		{"selector: {app", "selector: {other", "selects no pods"},
	} {
		out, err := check(strings.Replace(manifestsOf("shop", nil, false), x.right, x.wrong, 1))
		require.Error(t, err, x.wrong)
		assert.Contains(t, out, x.want)
	}
}
