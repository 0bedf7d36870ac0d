using System.Net;

namespace Quorate.Cli.Serve.Settings;

/// <summary>
/// Reads the credentials that <c>--join</c> authenticates with. The password has no flag, because every local user can
/// read a command line. Error messages never include the password.
/// </summary>
internal static class JoinCredentials
{
    private const string Password = "join-password";
    private const string User = "join-user";
    private const string PasswordFile = "join-password-file";
    private const string Variable = "QUORATE_JOIN_PASSWORD";

    /// <summary>Returns null if no user is given, or if the settings are invalid.</summary>
    public static NetworkCredential? Read(GivenSettings raw)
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
        var password = file is null ? variable : ReadFile(raw, file);
        return password is null ? null : new NetworkCredential(user, password);
    }

    private static string? ReadFile(GivenSettings raw, string path)
    {
        try
        {
            var password = File.ReadLines(path).FirstOrDefault("");
            raw.Require(password.Length > 0, $"{raw.SourceOf(PasswordFile)}: the first line of {path} is empty");
            return password;
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException or ArgumentException)
        {
            raw.Require(false, $"{raw.SourceOf(PasswordFile)} cannot be read: {fault.Message}");
            return null;
        }
    }
}
