using System.CommandLine;
using Quorate.Cli.Errors;
using Quorate.Client;

namespace Quorate.Cli.Ctl.History;

/// <summary>Code shared by <c>revert</c>, <c>cp</c> and <c>mv</c>.</summary>
internal static class EditCalls
{
    public const string DryRunFlag = "--dry-run";

    /// <summary>The default timeout. One request may read and write thousands of keys.</summary>
    public const string Timeout = "30s";

    public static Option<bool> DryRun() => new(DryRunFlag) { Description = "Show the differences and change nothing." };

    /// <summary>
    /// Runs a revert, copy or move. If it conflicts with another write or an existing key, the error code is
    /// "conflict", as in the HTTP API.
    /// </summary>
    public static async Task<EditAnswer> EditAsync(
        this ClientCall call, Func<IHistoryClient, Task<EditAnswer>> edit, CancellationToken cancellationToken)
    {
        try
        {
            return await call.AskSlowAsync("working", client => edit(client.History), cancellationToken);
        }
        catch (QuorateException e) when (e.Reason is QuorateErrorReason.Conflict or QuorateErrorReason.KeyExists)
        {
            // An older member sends no code of its own.
            var message = e.Message.Replace("the overwrite option", "--overwrite");
            throw new CommandException(message, e.ServerError is null ? null : e) { Code = "conflict" };
        }
    }
}
