using System.Text.RegularExpressions;
using Google.Protobuf;
using Quorate.Protocol;

namespace Quorate.Compat.Tests.Users;

/// <summary>
/// Adapts requests and responses where etcd 3.4.23 behaves differently from current etcd, which Quorate follows.
/// </summary>
internal static partial class AuthResponses
{
    /// <summary>
    /// Rewrites a request to have the same effect on etcd 3.4.23. Since 3.5, setting an empty password disables logins;
    /// for 3.4.23, this method sets a password that no client knows instead.
    /// </summary>
    public static IMessage ForOldEtcd(IMessage request) =>
        request is AuthUserChangePasswordRequest { Password: "" } change
            ? new AuthUserChangePasswordRequest { Name = change.Name, Password = "never sent" }
            : request;

    /// <summary>
    /// Rewrites etcd 3.4.23's RoleGet response for the root role to match later versions. Since 3.5, that response
    /// lists one permission for all keys, regardless of what was granted.
    /// </summary>
    public static string AsLaterEtcd(IMessage request, string response)
    {
        if (request is not AuthRoleGetRequest { Role: RandomAuthCalls.Root } || !response.StartsWith('{'))
        {
            return response;
        }

        return new AuthRoleGetResponse
        {
            Header = AuthRoleGetResponse.Parser.ParseJson(response).Header,
            Perm = { new Permission { PermType = Permission.Types.Type.Readwrite, RangeEnd = ByteString.CopyFrom(0) } },
        }.ToString();
    }

    /// <summary>
    /// Extracts the error from a watch rejection, which arrives as a response, and formats it like other errors.
    /// </summary>
    public static string ErrorOfWatch(string response) => RejectedWatch().Match(response) is { Success: true } match
        ? $"{match.Groups[1]}: {match.Groups[2]}"
        : response;

    [GeneratedRegex("""
        "watchId": "-1", "created": true, "canceled": true, "cancelReason": "rpc error: code = (\w+) desc = (.*)" }$
        """)]
    private static partial Regex RejectedWatch();
}
