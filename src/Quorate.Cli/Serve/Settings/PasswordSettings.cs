using System.Net;
using System.Text;
using Quorate.Mvcc;
using Quorate.Server;

namespace Quorate.Cli.Serve.Settings;

/// <summary>
/// Reads the root password and the credentials of <c>--join</c>. Passwords have no flags, because every local user can
/// read a command line. Error messages never include them.
/// </summary>
internal static class PasswordSettings
{
    private const string Password = "join-password";
    private const string User = "join-user";
    private const string PasswordFile = "join-password-file";
    private const string Variable = "QUORATE_JOIN_PASSWORD";

    /// <summary>Returns null if no user is given, or if the settings are invalid.</summary>
    public static NetworkCredential? ReadJoin(GivenSettings raw)
    {
        var (file, variable) = (raw.Values.JoinPasswordFile, raw.Values.JoinPassword);
        if (raw.Values.JoinUser is not { } user)
        {
            var source = raw.SourceOf(file is null ? Password : PasswordFile);
            raw.Require((file ?? variable) is null, $"{source} requires --{User}");
            return null;
        }

        raw.Require(
            (file ?? variable) is not null && !user.Contains(':', StringComparison.Ordinal),
            $"{raw.SourceOf(User)} takes only a name, and requires --{PasswordFile} or {Variable}");
        var password = file is null ? variable : ReadFile(raw, PasswordFile, file);
        return password is null ? null : new NetworkCredential(user, password);
    }

    /// <summary>Returns null if no root password is given. The file overrides the variable.</summary>
    public static string? ReadRoot(GivenSettings raw)
    {
        var (node, file) = (raw.Values.Node, raw.Values.RootPasswordFile);
        var flag = file is null ? "root-password" : "root-password-file";
        var password = file is null ? node.RootPassword : ReadFile(raw, flag, file);
        raw.Require(
            Encoding.UTF8.GetByteCount(password ?? "") <= Bcrypt.PasswordBytesMax,
            $"{raw.SourceOf(flag)}: the password is longer than {Bcrypt.PasswordBytesMax} bytes");
        raw.Require(
            password is null || node.FeatureLevelMax is null || node.FeatureLevelMax >= AuthTable.FeatureLevel,
            $"{raw.SourceOf(flag)} needs a --max-feature-level of at least {AuthTable.FeatureLevel}");
        return password;
    }

    private static string? ReadFile(GivenSettings raw, string flag, string path)
    {
        try
        {
            var password = File.ReadLines(path).FirstOrDefault("");
            raw.Require(password.Length > 0, $"{raw.SourceOf(flag)}: the first line of {path} is empty");
            return password;
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException or ArgumentException)
        {
            raw.Require(false, $"{raw.SourceOf(flag)} cannot be read: {fault.Message}");
            return null;
        }
    }
}
