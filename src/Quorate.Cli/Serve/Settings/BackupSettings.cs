using Quorate.Cli.Encryption;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.S3;
using Quorate.Server;

namespace Quorate.Cli.Serve.Settings;

/// <summary>Completes the settings of scheduled backups: their key and their destination.</summary>
/// <param name="raw">The parsed settings, which collect the errors.</param>
/// <param name="environment">The variables of the process.</param>
internal sealed class BackupSettings(GivenSettings raw, Func<string, string?> environment)
{
    private readonly SettingValues _values = raw.Values;
    private readonly EmbeddedNodeOptions _node = raw.Values.Node;

    public void Resolve()
    {
        // The destination needs the key.
        ResolveKey();
        ResolveDestination();
    }

    private void ResolveKey()
    {
        if (_values.BackupKeyFile is not { } path)
        {
            return;
        }

        var source = raw.SourceOf(BackupKeyFile.Flag);
        if (_node.Backup.Directory is null)
        {
            // The variable may be meant for the snapshot commands in the same shell or container.
            raw.Require(source == BackupKeyFile.Variable, $"{source} needs --backup-dir");
            return;
        }

        try
        {
            _node.Backup = _node.Backup with { Content = new BackupContent(BackupKeyFile.Load(source, path)) };
        }
        catch (CommandException fault)
        {
            raw.Require(false, fault.Message);
        }
    }

    private void ResolveDestination()
    {
        if (BackupUrl.IsUrl(_node.Backup.Directory))
        {
            ResolveUrl(_node.Backup.Directory!);
            return;
        }

        raw.Require(_values.S3KmsKeyId is null, "--backup-s3-kms-key-id needs --backup-dir s3://BUCKET/PREFIX");
        if (_node.Backup.Directory is { } path)
        {
            var expanded = HomePath.ExpandNew(raw.SourceOf("backup-dir"), path, environment);
            _node.Backup = _node.Backup with { Directory = expanded };
            return;
        }

        string[] scheduleFlags =
        [
            "backup-interval", "backup-changes-interval", "backup-keep", "backup-keep-daily", "backup-keep-weekly",
            "backup-gzip",
        ];
        foreach (var flag in scheduleFlags)
        {
            raw.Require(raw.Find(flag) is null, $"{raw.SourceOf(flag)} needs --backup-dir");
        }
    }

    private void ResolveUrl(string text)
    {
        try
        {
            var url = S3Url.Parse(text);
            var settings = new S3Settings(environment, _values.S3Addressing, _values.S3KmsKeyId);
            var content = _node.Backup.Content;
            _node.Backup = _node.Backup with
            {
                OpenRemote = () => new S3Destination(url, settings) { Content = content },
            };
        }
        catch (CommandException fault)
        {
            raw.Require(false, $"{raw.SourceOf("backup-dir")}: {fault.Message}");
        }
    }
}
