using Quorate.Cli.Tests.Fakes;
using Quorate.Server;

namespace Quorate.Cli.Tests.Settings;

/// <summary>etcd's flags and variables for tokens and passwords. No key file is read.</summary>
public sealed class AuthSettingsTests
{
    [Theory]
    [InlineData("--name n1")]
    [InlineData("--auth-token simple --auth-token-ttl 0 --bcrypt-cost 0")]
    public void Defaults_are_those_of_etcd(string line) => Assert.Equal(
        new AuthOptions { Jwt = null, SimpleTokenTtl = TimeSpan.FromSeconds(300), BcryptCost = 10 },
        AuthOf(StartLineRun.Of(line)));

    [Theory]
    [InlineData("120")]
    [InlineData("2m")]
    public void Flags_and_variables_reach_the_server(string ttl)
    {
        var auth = AuthOf(StartLineRun.Of(
            "--auth-token jwt,pub-key=/a=b.crt,priv-key=/c.key,sign-method=RS256,ttl=1h",
            ("ETCD_AUTH_TOKEN_TTL", ttl), ("QUORATE_BCRYPT_COST", "12")));

        var jwt = new JwtOptions
        {
            SignMethod = "RS256",
            PublicKeyFile = "/a=b.crt",
            PrivateKeyFile = "/c.key",
            Ttl = TimeSpan.FromHours(1),
        };
        Assert.Equal(new AuthOptions { Jwt = jwt, SimpleTokenTtl = TimeSpan.FromMinutes(2), BcryptCost = 12 }, auth);
    }

    [Theory]
    [InlineData("--bcrypt-cost 32", "using 10")]
    [InlineData("--auth-token jwt,sign-method=ES256,privkey=k", "unknown option of --auth-token")]
    public void Invalid_setting_that_etcd_tolerates_is_accepted_with_a_note(string line, string note)
    {
        var run = StartLineRun.Of(line);

        Assert.Equal(10, AuthOf(run).BcryptCost);
        Assert.Contains(note, Assert.Single(run.Settings.Notes), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--auth-token hunter2", "must be simple, or jwt")]
    [InlineData("--auth-token jwt", "needs a sign-method")]
    [InlineData("--auth-token jwt,sign-method=HS256,hunter2", "must be NAME=VALUE")]
    [InlineData("--auth-token jwt,sign-method=HS256,ttl=1m,ttl=2m", "sets ttl twice")]
    [InlineData("--auth-token jwt,sign-method=HS256,ttl=300", "with a unit")]
    [InlineData("--auth-token-ttl -1", "not a number of seconds")]
    [InlineData("--bcrypt-cost high", "not a number from 4 to 31")]
    public void Invalid_values_are_explained(string line, string expected)
    {
        var fault = Assert.Single(StartLineRun.Of(line).Faults);

        Assert.Contains(expected, fault, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", fault, StringComparison.Ordinal);
    }

    [Fact]
    public void Root_password_is_literal_and_its_file_overrides_the_variable()
    {
        var file = Path.GetTempFileName();
        File.WriteAllText(file, "from file\r\n");
        var variable = ("ETCD_ROOT_PASSWORD", "'a b'\n");

        var fromFile = StartLineRun.Of("", variable, ("ETCD_ROOT_PASSWORD_FILE", file));
        File.Delete(file);

        Assert.Equal("from file", fromFile.Settings.RootPassword);
        Assert.Equal("'a b'", StartLineRun.Of("", variable).Settings.RootPassword);
        Assert.Contains("cannot be read", StartLineRun.Of($"--root-password-file={file}", variable).Fault);
        Assert.Contains("72 bytes", StartLineRun.Of("", ("QUORATE_ROOT_PASSWORD", new string('x', 73))).Fault);
    }

    private static AuthOptions AuthOf(StartLineRun run)
    {
        Assert.Empty(run.Faults);
        return run.Settings.ToServerOptions().Auth;
    }
}
