using System.Text;
using Quorate.Cli.Encryption;
using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Backups;

/// <summary>Key files and the setting that names them. No mistake in either may turn encryption off.</summary>
public sealed class BackupKeyTests : IDisposable
{
    private readonly TempFolder _folder = new();

    private string KeyFile => Path.Combine(_folder, "backup.key");

    [Theory]
    [InlineData("KEY")]
    [InlineData("KEY\n")]
    [InlineData("KEY\n\n")]
    [InlineData("KEY\n# created in January\r\n")]
    public void Key_is_the_first_line(string content)
    {
        File.WriteAllText(KeyFile, content.Replace("KEY", TestKey.Current.Text));

        var cipher = BackupKeyFile.Load("--backup-key-file", KeyFile);

        Assert.Equal(TestKey.Current.Id, cipher.KeyId);
    }

    [Theory]
    [InlineData("", "utf-8", "32 to 1024 characters")]
    [InlineData("\nKEY", "utf-8", "32 to 1024 characters")]
    [InlineData("0123456789012345678901234567890\n", "utf-8", "32 to 1024 characters")]
    [InlineData("KEY\r\n", "utf-8", "Unix line endings")]
    [InlineData("KEY\r", "utf-8", "Unix line endings")]
    [InlineData("\uFEFFKEY\n", "utf-8", "byte order mark")]
    [InlineData("\uFEFFKEY\r\n", "utf-16", "byte order mark")]
    [InlineData("KEY\n", "utf-16", "not printable ASCII")]
    [InlineData("KEYé\n", "utf-8", "not printable ASCII")]
    [InlineData("KEY\t\n", "utf-8", "not printable ASCII")]
    [InlineData("KEY \n", "utf-8", "has a space")]
    [InlineData("  KEY\n", "utf-8", "has a space")]
    [InlineData("# The key for the backups of production\nKEY\n", "utf-8", "comment or a header")]
    [InlineData("-----BEGIN CERTIFICATE REQUEST-----\nKEY\n", "utf-8", "comment or a header")]
    public async Task Invalid_key_file_is_named_but_not_quoted(string content, string encoding, string expected)
    {
        var text = content.Replace("KEY", TestKey.Current.Text);
        File.WriteAllBytes(KeyFile, Encoding.GetEncoding(encoding).GetBytes(text));

        var run = await TestRun.OfAsync(["snapshot", "status", "-", "--backup-key-file", KeyFile]);

        Assert.Equal(2, run.ExitCode);
        Assert.All([run.Error, Serve(KeyFile).Fault], message =>
        {
            Assert.Contains($"{KeyFile} ", message);
            Assert.Contains(expected, message);
            Assert.DoesNotContain(TestKey.Current.Text, message);
        });
    }

    [Theory]
    [InlineData("########################################\nKEY\n")]
    [InlineData("========================================\nKEY\n")]
    [InlineData("#backup-key-of-the-production-cluster\nKEY\n")]
    [InlineData("# The key for the backups of production\n")]
    [InlineData("mDMEZ3gAABYJKwYBBAHaRw8BAQdAKEY\nKEY\nKEY\n=AAAA\n")]
    [InlineData("MIIBIjANBgkqhkiG9w0BAQEFAAOCAQ8AMIIBCgKCAQEA\nKEY\n")]
    [InlineData("ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIKEY\n")]
    public async Task Line_that_is_no_secret_encrypts_no_new_backup_but_still_loads(string content)
    {
        File.WriteAllText(KeyFile, content.Replace("KEY", TestKey.Current.Text));

        var saved = await TestRun.OfAsync(
            ["snapshot", "save", "-", "--backup-key-file", KeyFile, "--endpoints", Ports.TakeAddress()]);

        Assert.Equal((2, true), (saved.ExitCode, saved.Error.Contains("shared secret")));
        Assert.Empty(Serve(KeyFile).Faults);
    }

    [Fact]
    public void Random_base64_on_two_lines_is_a_secret()
    {
        var (random, bytes) = (new Random(1), new byte[64]);
        for (var trial = 0; trial < 100_000; trial++)
        {
            random.NextBytes(bytes);
            var text = Convert.ToBase64String(bytes);
            Assert.Null(PublicLine.Describe(text[..64], text[64..]));
        }
    }

    [Fact]
    public void Unreadable_or_endless_key_file_fails_startup()
    {
        Assert.EndsWith($"{KeyFile} does not exist", Serve(KeyFile).Fault);
        Assert.EndsWith("is a directory, not a file", Serve(_folder).Fault);

        File.WriteAllText(KeyFile, new string('k', 100_000));
        Assert.Contains("32 to 1024 characters", Serve(KeyFile).Fault);
    }

    [Theory]
    [InlineData("8f434346648f6b96df89dda901c5176b10a6d83961dd3c1ac88b59b2dc327aa4")]
    [InlineData("j0NDRmSPa5bfid2pAcUXaxCm2Dlh3TwayItZ/twyeqQ=")]
    public void Key_that_is_given_instead_of_its_path_is_not_shown(string key) => Assert.Equal(
        "QUORATE_BACKUP_KEY_FILE must be the path of a file, not the key itself", Serve(key).Fault);

    [Fact]
    public async Task Empty_flag_is_an_error()
    {
        var saved = await TestRun.OfAsync(
            ["snapshot", "save", "-", "--backup-key-file", "", "--endpoints", Ports.TakeAddress()]);

        Assert.Equal((2, ""), (saved.ExitCode, saved.Out));
        Assert.Contains("is empty", StartLineRun.Of("--backup-dir /backups --backup-key-file=").Fault);
    }

    [Fact]
    public void Only_the_variable_may_be_set_without_scheduled_backups()
    {
        Assert.Equal("--backup-key-file needs --backup-dir", StartLineRun.Of("--backup-key-file k").Fault);
        Assert.Empty(StartLineRun.Of("", ("QUORATE_BACKUP_KEY_FILE", "k")).Faults);
    }

    [Theory]
    [InlineData("backup-keyfile")]
    [InlineData("backup_key_file")]
    [InlineData("backups-key-file")]
    [InlineData("backup-key")]
    [InlineData("backup-encryption-key-file")]
    public void Misspelled_setting_in_a_config_file_fails_startup(string name)
    {
        var config = Path.Combine(_folder, "quorate.yaml");
        File.WriteAllText(config, $"backup-dir: /backups\n{name}: backup.key\n");

        Assert.Contains("did you mean 'backup-key-file'", StartLineRun.Of("", ("QUORATE_CONFIG_FILE", config)).Fault);
    }

    [Theory]
    [InlineData("")]
    [InlineData("''")]
    public void Empty_setting_in_a_config_file_fails_startup(string value)
    {
        var config = Path.Combine(_folder, "quorate.yaml");
        File.WriteAllText(config, $"backup-dir: /backups\nbackup-key-file: {value}\n");

        Assert.Contains("'backup-key-file' is empty", StartLineRun.Of("", ("QUORATE_CONFIG_FILE", config)).Fault);
    }

    public void Dispose() => _folder.Dispose();

    private static StartLineRun Serve(string keyFile) =>
        StartLineRun.Of("--backup-dir /backups", ("QUORATE_BACKUP_KEY_FILE", keyFile));
}
