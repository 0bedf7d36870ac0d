using Quorate.Cli.Tests.Fakes;
using Quorate.Server;

namespace Quorate.Cli.Tests.Settings;

public sealed class BackupSettingsTests
{
    [Fact]
    public void Flags_and_variables_reach_the_server()
    {
        var run = StartLineRun.Of(
            "--backup-dir /backups --backup-interval 15m --backup-keep-daily 5 --backup-keep-weekly 2",
            ("QUORATE_BACKUP_KEEP", "7"));

        Assert.Equal(
            new BackupOptions
            {
                Directory = "/backups",
                Interval = TimeSpan.FromMinutes(15),
                Keep = 7,
                KeepDaily = 5,
                KeepWeekly = 2,
            },
            run.Settings.ToServerOptions().Backup);
    }

    [Theory]
    [InlineData("--backup-interval 1h", "--backup-interval needs --backup-dir")]
    [InlineData("--backup-keep 3", "--backup-keep needs --backup-dir")]
    [InlineData("--backup-dir /backups --backup-keep 0", "not a number from 1")]
    [InlineData("--backup-dir /backups --backup-interval 60", "with a unit")]
    [InlineData("--backup-keep-weekly 3", "--backup-keep-weekly needs --backup-dir")]
    [InlineData("--backup-dir /backups --backup-s3-kms-key-id k", "needs --backup-dir s3://")]
    [InlineData("--backup-dir s3://b --backup-s3-addressing host", "one of auto, path, virtual")]
    public void Invalid_values_are_explained(string line, string expected) =>
        Assert.Contains(expected, Assert.Single(StartLineRun.Of(line).Faults), StringComparison.Ordinal);
}
