package store

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestEphemeralStorageIsRecognized(t *testing.T) {
	t.Parallel()
	const pod = `10 1 0:50 / / rw master:3 - overlay overlay rw
11 10 8:16 / /archive rw - ext4 /dev/sdb rw
12 11 0:51 / /archive/in\040memory rw - tmpfs tmpfs rw
13 10 8:1 /var/lib/kubelet/pods/1/volumes/kubernetes.io~empty-dir/scratch /scratch rw - xfs /dev/sda1 rw
14 10 0:52 / /mnt rw - tmpfs tmpfs rw
15 14 0:53 / /mnt rw - nfs4 files:/ rw
`
	for dir, want := range map[string]string{
		"/archive": "", "/archive/edi": "", "/mnt/edi": "",
		"/archives":          "the container's own file system",
		"/archive/in memory": "a RAM disk",
		"/scratch/edi":       "an emptyDir volume",
	} {
		require.Equal(t, want, mountOf(pod, dir).ephemeral(false), dir)
	}
	root := mountOf("1 0 0:30 /sub / rw - btrfs /dev/sda1 rw\n", "/archive")
	require.Empty(t, root.ephemeral(false))
	require.NotEmpty(t, root.ephemeral(true))
	require.Empty(t, mountOf("", "/archive").ephemeral(true))
}
