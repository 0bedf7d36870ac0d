using Quorate.Client;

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

    private const string LogIn = "log in with --user NAME, or present a client certificate with --cert and --key";
    private const string CheckPassword = "check --user and the password";
    private const string NewToken = "get a new token, or log in with --user";

    private static readonly (string Text, string Advice)[] SecurityAdvice =
    [
        ("unknown authority", "pass the cluster's CA certificate with --cacert"),
        ("certificate is valid for", "use one of those names in --endpoints, or reissue the server's certificate"),
        ("a client certificate", "pass one with --cert and --key"),
        ("expects TLS", "add --cacert if its CA is private"),
        ("because it does not use TLS)", "list it in --endpoints to send them anyway"),
        ("user name is empty", LogIn),
        ("no credentials", LogIn),
        ("invalid user", CheckPassword),
        ("no password user", "that user can only log in with --cert and --key"),
        ("invalid auth token", NewToken),
        ("revision of auth store is old", NewToken),
        ("the token", NewToken),
        ("requires the root role", "use --user with a user who has it"),
        ("permission denied", "check the user's roles with `quorate user get NAME --detail`"),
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
        "no_space" when !fault.Message.Contains("space exceeded; ", StringComparison.Ordinal) =>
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
        // Match on the message, because one error reason covers several causes in both Quorate and etcd.
        var advice = SecurityAdvice.FirstOrDefault(row => Mentions(row.Text)).Advice;
        return advice is not null ? $"; {advice}"
            : fault.Reason == QuorateErrorReason.PermissionDenied && !Mentions("role")
                ? "; run the command on a member's host"
                : "";

        bool Mentions(string text) => fault.Message.Contains(text, StringComparison.Ordinal);
    }

    private static bool NamesCommand(QuorateException fault) =>
        fault.Message.Contains("`quorate ", StringComparison.Ordinal);
}
