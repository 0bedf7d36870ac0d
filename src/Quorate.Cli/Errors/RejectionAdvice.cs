using Grpc.Core;
using Quorate.Client;
using Shared;

namespace Quorate.Cli.Errors;

/// <summary>Advice on what to do next, which is appended to error messages that give none themselves.</summary>
internal static class RejectionAdvice
{
    /// <summary>
    /// Appended when none of the endpoints that the user gave can be reached. It names no command that starts a node,
    /// which would make a second store if the other members are running.
    /// </summary>
    public const string NoNode =
        "; use --endpoints to reach another member (the default port is 2379, or 11000 in raftdb's flag style), or "
        + "restart this one. If you have no cluster yet, see `quorate dev --help`";

    /// <summary>For a node that accepted the connection, but did not complete the TLS handshake in time.</summary>
    public const string SlowHandshake =
        "; if the member or the network is slow, raise --dial-timeout, or else use --endpoints to reach another member";

    /// <summary>Appended when the client withheld the credentials, so that advice to log in would mislead.</summary>
    public const string ListEndpoint = "; list it in --endpoints to send them anyway";

    private const string LogIn = "log in with --user NAME, or present a client certificate with --cert and --key";
    private const string CheckPassword = "check --user and the password";
    private const string NewToken = "get a new token, or log in with --user";
    private const string UseCertificate = "that user can only log in with --cert and --key";

    // The client finds these errors itself, so they have no code from a server.
    private static readonly (string Text, string Advice)[] ConnectionAdvice =
    [
        ("unknown authority", "pass the cluster's CA certificate with --cacert"),
        ("certificate is valid for", "use one of those names in --endpoints, or reissue the server's certificate"),
        ("a client certificate", "pass one with --cert and --key"),
        ("expects TLS", "add --cacert if its CA is private"),
        ("because it does not use TLS)", "list it in --endpoints to send them anyway"),
    ];

    /// <summary>A suffix such as <c>; do this</c>, or an empty string.</summary>
    public static string For(QuorateException fault) => (fault.Details?.Refusal ?? fault.Code) switch
    {
        // The node has already named the members to restart.
        _ when fault.ServerError?.Refusal == "quorum_lost" => "",
        "no_leader" or "not_leader" or "not_ready" =>
            "; run `quorate status` to see which members are up, or add --wait 10s to wait for a leader",
        "removed" => "; use --endpoints to connect to another member",
        "shutting_down" => "; use --endpoints to connect to another member, or try again later",
        "change_under_way" or "busy" or "overloaded" => "; add --wait 30s to keep retrying",
        "would_lose_quorum" => "; run `quorate status` to see which members are up",
        "not_caught_up" => "; run `quorate member list` to see its progress",
        "not_a_learner" => "; there is nothing to do",
        "url_taken" or "name_taken" or "unconfigured" when NamesCommand(fault) => "",
        "unconfigured" when fault.Details?.Refusal is null => "; run `quorate status` for the next step",
        "url_taken" => "; run `quorate member list` to see the URLs in use, or `quorate member update` to change one",
        "name_taken" => "; run `quorate member list` to see the names in use",
        "other_protocol" => "; run a version on that node that is compatible with the other members",
        "other_cluster" or "other_directory" or "has_data" => "; nothing was changed, and that node keeps its data",
        "too_many" => "; remove a member first",
        "last_voter" => "; add another member first",
        "no_such_voter" => "; run `quorate member list` to see the voters",
        _ when fault.IsAboutSecurity => ForSecurity(fault),

        // The node appends its own advice if it knows the cause, such as quota or memory. Add ours only if it has not.
        "no_space" when !Mentions(fault, "space exceeded; ") =>
            "; free up disk space on that node",
        "internal" => "; see that node's log for the cause",
        ClientErrors.BadResponse => "; check --endpoints",
        _ => "",
    };

    /// <summary>The suffix for an error about TLS or access at the destination of <c>make-mirror</c>.</summary>
    public static string ForDestination(QuorateException fault) => ForSecurity(fault)
        .Replace("--user", "--dest-user").Replace("--cacert", "--dest-cacert").Replace("--cert", "--dest-cert")
        .Replace("--key", "--dest-key").Replace("--endpoints", "DESTINATION");

    private static string ForSecurity(QuorateException fault)
    {
        var advice = ConnectionAdvice.FirstOrDefault(row => Mentions(fault, row.Text)).Advice ?? ForAccess(fault);
        return advice is null ? "" : $"; {advice}";
    }

    private static string? ForAccess(QuorateException fault) => ReasonOf(fault) switch
    {
        _ when Mentions(fault, ListEndpoint) => null,
        "no_credentials" => LogIn,
        "authentication_failed" => CheckPassword,
        "no_password" => UseCertificate,
        "invalid_token" or "old_auth_revision" => NewToken,
        _ => fault.Reason == QuorateErrorReason.PermissionDenied ? ForDenial(fault) : null,
    };

    // Over gRPC, all of these have the same code.
    private static string? ForDenial(QuorateException fault)
    {
        if (Mentions(fault, "requires the root role"))
        {
            return "use --user with a user who has it";
        }

        if (Mentions(fault, "permission denied"))
        {
            return "check the user's roles with `quorate user get NAME --detail`";
        }

        return Mentions(fault, "role") ? null : "run the command on a member's host";
    }

    // etcd, older members and canceled watches send only etcd's error string, sometimes as its auth package words it.
    private static string? ReasonOf(QuorateException fault)
    {
        if ((fault.Details ?? fault.ServerError)?.Refusal is { } sent)
        {
            return sent;
        }

        var text = FindErrorString(fault);
        return (ErrorTable.FindByText(text) ?? ErrorTable.FindByText(text.Replace("auth: ", "etcdserver: ")))?.Reason;
    }

    // The login of an admin call is a gRPC call, whose error is only the cause of the exception.
    private static string FindErrorString(Exception? error) => error switch
    {
        null => "",
        QuorateException { ServerMessage: { } text } => text,
        RpcException call => call.Status.Detail,
        _ => FindErrorString(error.InnerException),
    };

    private static bool Mentions(QuorateException fault, string text) =>
        fault.Message.Contains(text, StringComparison.Ordinal);

    private static bool NamesCommand(QuorateException fault) => Mentions(fault, "`quorate ");
}
