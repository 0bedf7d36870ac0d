using Quorate.Cli.Errors;
using Quorate.Client;

namespace Quorate.Cli.Shell;

/// <summary>Adapts error advice to the shell, which has its own commands and no connection options.</summary>
internal static class ReplAdvice
{
    // Replaces the node's own message, which suggests commands that the shell does not have.
    private const string Unconfigured =
        "this node belongs to no cluster yet: run `raft-add ID ADDRESS` with its own id and address, either here to "
        + "create a cluster or on a member to join one";

    /// <summary>Converts an error, with the shell's advice if there is any.</summary>
    public static CommandError ErrorOf(QuorateException fault)
    {
        var words = fault.Code == "unconfigured" ? Unconfigured
            : fault.Message.Contains("`quorate ", StringComparison.Ordinal) ? null
            : For(fault.Details?.Refusal ?? fault.Code) is { } advice ? $"{fault.Message}; {advice}"
            : null;
        return words is null ? CommandError.Of(fault) : CommandError.Of(fault) with { Message = words };
    }

    private static string? For(string? rejection) => rejection switch
    {
        "no_leader" or "not_leader" or "not_ready" =>
            "check `raft-status`, and try again when a majority is running",
        ClientErrors.TransactionLost => "`retry` runs its commands again",
        "removed" or "shutting_down" => "connect the shell to another member",
        "change_under_way" or "busy" or "overloaded" => "try again in a moment",
        "would_lose_quorum" => "`raft-status` shows which members are connected",
        "url_taken" or "name_taken" or "not_caught_up" or "no_such_voter" =>
            "`raft-status` lists the members",
        _ => null,
    };
}
