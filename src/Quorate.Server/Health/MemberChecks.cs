using Quorate.Client.Admin;

namespace Quorate.Server;

/// <summary>Finds the problems that one member's status shows. The alert rules have the same thresholds.</summary>
internal static class MemberChecks
{
    public const double NearlyFull = 0.8;
    public const long AmpleDiskBytes = 5L << 30;
    public const int CertificateNoticeDays = 7;

    public static IEnumerable<ClusterProblem> Find(NodeStatus status, string member, DateTimeOffset now)
    {
        var quota = (double)(status.StateBytes - status.FreeableBytes) / status.QuotaBytes;
        var memory = (double?)status.StoreMemoryBytes / status.StoreMemoryLimitBytes;
        var headroom = status.DiskHeadroomBytes ?? long.MaxValue;
        (ProblemKind Kind, bool Applies, string Text)[] checks =
        [
            (ProblemKind.NotServing, status.Trouble is [_, ..], status.Trouble ?? ""),
            (ProblemKind.Corrupt, status.Alarms.Contains("CORRUPT"),
                "the CORRUPT alarm is raised; run `quorate alarm list`"),
            (ProblemKind.DamagedFiles, status.Damaged is not null,
                "damaged files were found since startup; check the disk"),
            (ProblemKind.WalGap, status.WalGap is not null, status.WalGap ?? ""),
            (ProblemKind.DiskFull, status.NoSpace, "the disk is full"),
            (ProblemKind.PutsStalled, status.PutsStalled,
                "puts are waiting for a checkpoint that is not finishing; check the disk"),
            (ProblemKind.BackupFailing, status.Backup?.IsFailing == true,
                "backups are failing or overdue; run `quorate status` for the cause"),
            (ProblemKind.BackupKeyExposed, status.Backup?.KeyExposed == true,
                "the backup key is no secret; run `quorate status` for the cause"),
            (ProblemKind.AuditFailing, status.AuditFailing,
                "the audit log is losing events; run `quorate status` for the cause"),
            (ProblemKind.QuotaLow, quota > NearlyFull, $"the store uses {quota * 100:F0}% of its quota"),
            (ProblemKind.MemoryLow, memory > NearlyFull,
                $"the store uses {memory * 100:F0}% of the memory at which puts are rejected"),
            (ProblemKind.DiskLow, headroom < AmpleDiskBytes && headroom < (1 - NearlyFull) * status.DiskSizeBytes,
                $"the disk has {headroom >> 20} MiB left above its reserve"),
            .. status.Certificates.Select(file => (
                ProblemKind.CertificateExpiring, file.NotAfter - now < TimeSpan.FromDays(CertificateNoticeDays),
                $"--{file.Flag} is valid only until {file.NotAfter:u}")),
        ];
        return from check in checks where check.Applies select new ClusterProblem(check.Kind, check.Text, member);
    }
}
