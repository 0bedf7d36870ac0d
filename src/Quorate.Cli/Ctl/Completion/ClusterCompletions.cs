using System.CommandLine;
using System.Text.Unicode;
using Quorate.Cli.Ctl.Users;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Completion;

/// <summary>
/// Completes keys and members from the cluster that the command line refers to. The user is waiting at a prompt, so
/// reads need no quorum and time out quickly.
/// </summary>
internal sealed class ClusterCompletions(string[] words, CliContext context)
{
    private const int PagesMax = 50;
    private static readonly GetOptions Page = new() { Limit = 100, KeysOnly = true, IsStaleAllowed = true };

    /// <summary>
    /// Lists the keys that start with the typed text. Each is cut off at its next slash, just as a shell completes a
    /// path one directory at a time.
    /// </summary>
    public Task<List<string>> KeysAsync(Bytes typed) => AskAsync(async (client, found, limit) =>
    {
        var rest = KeyRange.Prefix(typed);
        for (var pages = 0; pages < PagesMax; pages++)
        {
            var page = await client.Kv.GetAsync(rest, Page, limit);
            var steps = page.KeyValues.Select(kv => UpToSlash(kv.Key, typed.Length)).ToList();
            found.AddRange(steps.Where(static step => Utf8.IsValid(step.Span)).Select(static step => $"{step}"));
            if (!page.More)
            {
                return;
            }

            // If the last completion is a prefix such as "a/", continue after all keys under it. They would only fill
            // further pages with the same completion.
            var last = steps[^1];
            rest = rest with { Key = last.Span[^1] == '/' ? KeyRange.Prefix(last).End : (byte[])[.. last.Span, 0] };
        }
    });

    /// <summary>
    /// Lists one completion per member: its name if that starts with the typed text, and otherwise its id.
    /// </summary>
    public Task<List<string>> MembersAsync(string typed) => AskAsync(async (client, found, limit) =>
    {
        var (_, members) = await client.Cluster.GetMembersAsync(isStaleAllowed: true, limit);
        found.AddRange(members.Select(member =>
            member.Name.Length > 0 && member.Name.StartsWith(typed, StringComparison.Ordinal)
                ? member.Name
                : $"{member.Id:x16}"));
    });

    /// <summary>Lists user names or role names, depending on which the argument expects.</summary>
    public Task<List<string>> NamesAsync(Symbol argument) => AskAsync(
        async (client, found, limit) => found.AddRange(await AuthCall.ListNamesAsync(client, argument, limit)));

    private static Bytes UpToSlash(Bytes key, int from) =>
        key.Span[from..].IndexOf((byte)'/') is var at and >= 0 ? key.Memory[..(from + at + 1)] : key;

    private async Task<List<string>> AskAsync(Func<IQuorateClient, List<string>, CancellationToken, Task> ask)
    {
        var options = new ClientOptions(context, usualTimeout: "2s");
        var command = new Command(Candidates.CommandName) { TreatUnmatchedTokensAsErrors = false };
        options.AddConnectionTo(command);
        var found = new List<string>();
        if (CommandParser.TryParse(command, words, out _) is not { Errors.Count: 0 } parsed)
        {
            return found;
        }

        try
        {
            var connection = options.Read(parsed, mayPrompt: false) with { NeedsLeader = false };
            var settings = connection.ToClientOptions();
            await using var client = new QuorateClient(settings);
            using var limit = new CancellationTokenSource(settings.CallTimeout);
            await ask(client, found, limit.Token);
        }
        catch (Exception fault) when (fault is QuorateException or CommandException or OperationCanceledException)
        {
            // Offer the results so far. An error message would only garble the prompt.
        }

        return found;
    }
}
