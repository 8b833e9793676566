package devservices

import (
	"context"
	"fmt"
	"net/http"
	"os/exec"
	"path/filepath"
	"syscall"
)

// The key pair of the S3 test server.
const (
	S3AccessKey = "dedup-test"
	S3SecretKey = "dedup-test-secret" // of a throwaway server on loopback
)

// S3 is a native MinIO server without buckets.
type S3 struct{ Server }

// URL is the server's endpoint.
func (s *S3) URL() string { return "http://" + s.Addr() }

// Tool returns the path of something that install.sh put in the services folder.
func (s *Services) Tool(name string) string {
	return filepath.Join(installFolder(s.opts.Root), name)
}

// StartS3 starts MinIO on loopback. It inherits no environment, and its update check,
// call-home and console are off.
func (s *Services) StartS3(ctx context.Context) (*S3, error) {
	path, err := exec.LookPath(s.Tool("minio/bin/minio"))
	if err != nil {
		if path, err = exec.LookPath("minio"); err != nil {
			return nil, absent("minio is not installed: run internal/dev/devservices/install.sh")
		}
	}
	folder, err := s.folder("s3")
	if err != nil {
		return nil, err
	}
	server := &S3{Server{name: "minio", folder: folder, dispose: syscall.SIGKILL}}
	server.arrange = func(ports []int) (unit, error) {
		return command{
			path: path, args: []string{"server", "--quiet", "--address", address(ports[0]), filepath.Join(folder, "data")},
			environ: []string{
				"HOME=" + folder, "MINIO_ROOT_USER=" + S3AccessKey, "MINIO_ROOT_PASSWORD=" + S3SecretKey,
				"MINIO_UPDATE=off", "MINIO_CALLHOME_ENABLE=off", "MINIO_BROWSER=off", "MINIO_CI_CD=on",
			},
			dir: folder, log: filepath.Join(folder, "minio.log"), orphaned: syscall.SIGKILL, asked: syscall.SIGTERM,
		}, nil
	}
	server.ready = func(ctx context.Context) error { return answersOK(ctx, server.URL()+"/minio/health/cluster") }
	s.onClose(server.Close)
	return server, server.launch(ctx, 1)
}

func answersOK(ctx context.Context, url string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return err
	}
	request.Close = true
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s returned %s", url, response.Status)
	}
	return nil
}
