package doctor

import (
	"context"
	"errors"
	"time"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/config"
	"dedupledger/internal/feature/archive"
	"dedupledger/internal/feature/archive/store"
)

const areaArchive = "archive"

func (p *checker) checkArchive(ctx context.Context) {
	fs, err := p.askArchive(ctx)
	if err != nil {
		fs.add(Fail, areaArchive, "", "%v", err)
	}
	p.add(fs.orOK(areaArchive, "no month is past months.keep"))
}

func (p *checker) askArchive(ctx context.Context) (fs Findings, err error) {
	if err := p.tiers.CheckOwnerURL(ctx, p.conn); err != nil {
		return nil, err
	}
	c := &p.Config.Archive
	due, err := archive.DueMonths(ctx, p.conn, p.Config.Months.Keep)
	if err != nil {
		return nil, err
	}
	if len(due) > 0 {
		repair := "dedup archive run"
		if !c.Configured() {
			repair = "set archive.s3.bucket or archive.dir, or create " + config.DefaultArchiveDir + "; nothing is dropped without an archive"
		}
		fs.add(Warn, areaArchive, repair, "%s past months.keep still in PostgreSQL, starting with %s", counted(len(due), "month"), due[0].Month)
	}
	if !c.Configured() {
		return fs, nil
	}
	a := &archive.Archive{Conn: p.conn, AllowEphemeral: c.AllowEphemeral}
	if a.Store, err = p.tiers.OpenArchive(c); err != nil {
		return fs, err
	}
	if err := a.CheckPersistent(); err != nil {
		return fs, err
	}
	behind, err := a.Check(ctx)
	if behind {
		fs.add(Warn, areaArchive, "dedup archive run", "%s has records of an interrupted command", a.Store)
	}
	bucket, isS3 := a.Store.(*store.S3)
	if err != nil || !isS3 {
		return fs, err
	}
	if policy, err := bucket.Policy(ctx); err != nil {
		fs.add(Warn, areaArchive, "", "Object Lock and the lifecycle were not checked: %v", err)
	} else {
		fs = append(fs, judgeBucket(policy, c, p.Config.Months.Keep)...)
	}
	if err := bucket.ProbeConditionalPut(ctx); errors.Is(err, store.ErrOverwrites) {
		fs.add(Fail, areaArchive, "upgrade the server, or use archive.dir", "%v", err)
	} else if err != nil {
		fs.add(Warn, areaArchive, "run doctor with the archive job's credentials", "conditional puts were not checked: %v", err)
	}
	return fs, nil
}

// longestRetention is the longest that a file must last from its upload: that of a January
// archived as soon as it is due. Four years cover the positions of the leap day.
func longestRetention(keep time.Duration, monthsOnline int) (longest time.Duration) {
	for year := 2000; year < 2004; year++ {
		january := time.Date(year, time.January, 1, 0, 0, 0, 0, time.UTC)
		longest = max(longest, archive.RetainUntil(archive.Month(january.Format("2006-01")), keep).Sub(january.AddDate(0, 1+monthsOnline, 0)))
	}
	return longest
}

func judgeBucket(p store.Policy, c *config.Archive, monthsOnline int) (fs Findings) {
	needed := max(c.Keep, longestRetention(c.Keep, monthsOnline))
	switch locking := c.S3.ObjectLock != "none"; {
	case locking && !p.ObjectLock:
		fs.add(Fail, areaArchive, "enable Object Lock on the bucket", "archive.s3.object_lock is set, but the bucket has no Object Lock and will refuse uploads")
	case !locking && p.DefaultRetention < needed:
		fs.add(Warn, areaArchive, "enable Object Lock on the bucket and set archive.s3.object_lock", "archived files can be deleted before archive.keep ends")
	}
	expires, purges := false, false
	for _, r := range p.Rules {
		if archive.BreaksArchive(r) {
			fs.add(Fail, areaArchive, "limit the rule to the tenant= folders", "lifecycle rule %q makes manifests or indexes unreadable", r.ID)
		}
		if archive.DeletesWithin(r, needed) {
			fs.add(Fail, areaArchive, "lengthen the rule to "+setting.FormatDuration(needed), "lifecycle rule %q deletes files after %s, before archive.keep ends", r.ID, setting.FormatDuration(r.Expires))
		}
		expires = expires || r.Expires > 0 && r.Covers(archive.DataPrefix)
		purges = purges || r.Purges && r.Covers(archive.DataPrefix)
	}
	if expires && p.Versioned && !purges {
		fs.add(Warn, areaArchive, "add NoncurrentVersionExpiration for the tenant= folders", "expired files stay in the versioned bucket as old versions")
	}
	if !expires {
		fs.add(Warn, areaArchive, "run `dedup archive expire` yearly, or add an expiration rule for the tenant= folders", "no lifecycle rule deletes files after archive.keep")
	}
	return fs.orOK(areaArchive, "Object Lock and the lifecycle match archive.keep")
}
