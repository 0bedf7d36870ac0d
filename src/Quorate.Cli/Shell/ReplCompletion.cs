using System.CommandLine;
using System.CommandLine.Completions;
using Quorate.Cli.Ctl.Users;
using Quorate.Cli.Parsing;
using Quorate.Cli.Shell.Commands;
using Quorate.Cli.Text;
using Quorate.Client;

namespace Quorate.Cli.Shell;

/// <summary>Tab completion for commands, options, option values and stored keys.</summary>
internal sealed class ReplCompletion(ReplCommands commands, ReplSession session)
{
    private const int KeysMax = 50;

    /// <summary>Returns the candidates as whole words; none if the line is invalid or no member responds.</summary>
    public async Task<IReadOnlyList<string>> CompleteAsync(string typed, CancellationToken cancellationToken)
    {
        var tokens = ReplParser.Tokens(typed).Select(range => typed[range]).ToList();
        var words = tokens[(tokens.LastIndexOf(";") + 1)..];
        if (ReplParser.LastWordStart(typed) == typed.Length)
        {
            words.Add("");
        }

        var begun = words[^1];
        if (words is [_] or ["help", _])
        {
            return Matching(commands.Names, begun.ToLowerInvariant());
        }

        if (commands.TryFind(words[0]) is not { } command)
        {
            return [];
        }

        var (syntax, argument) = CompletionPosition.Behind(command.Syntax, words[1..^1]);
        return begun.StartsWith('-') ? Matching(syntax.Options.Select(option => option.Name), begun)
            : syntax.Subcommands.Count > 0 ? Matching(syntax.Subcommands.Select(known => known.Name), begun)
            : AuthCall.NamesUserOrRole(argument) ? Matching(await FindNamesAsync(argument, cancellationToken), begun)
            : KeyArguments.IsKey(argument) ? await FindKeysAsync(begun, cancellationToken)
            : Matching(argument?.GetCompletions(CompletionContext.Empty).Select(item => item.Label) ?? [], begun);
    }

    private static string[] Matching(IEnumerable<string> words, string begun) =>
        [.. words.Where(word => word.StartsWith(begun, StringComparison.Ordinal)).Order(StringComparer.Ordinal)];

    // Names that would need quotes are left out.
    private async Task<IEnumerable<string>> FindNamesAsync(Symbol argument, CancellationToken cancellationToken)
    {
        try
        {
            var names = await AuthCall.ListNamesAsync(session.Call.Client, argument, cancellationToken);
            return names.Where(name => ShellLine.Quoted(name) == name);
        }
        catch (QuorateException)
        {
            return [];
        }
    }

    private async Task<IReadOnlyList<string>> FindKeysAsync(string begun, CancellationToken cancellationToken)
    {
        if (session.Notation.KeysThatBegin(begun) is not { } keys)
        {
            return [];
        }

        // Read the member's local state, which needs no quorum and does not affect the open transaction.
        await using var view = session.Call.Client.BeginTransaction(new TransactionOptions
        {
            Isolation = Isolation.EventualCommitted,
            TimeLimit = session.Call.Options.Timeout,
        });
        try
        {
            var hasFolders = session.Notation.ShowsText(asText: begun.StartsWith('"'));
            return session.Notation.Completions(begun, await ListAsync(view, keys, hasFolders, cancellationToken));
        }
        catch (QuorateException)
        {
            return [];
        }
    }

    // Lists keys like a directory: all keys that share a prefix up to a slash form one entry.
    private static async Task<List<Bytes>> ListAsync(
        ITransaction view, KeyRange keys, bool hasFolders, CancellationToken cancellationToken)
    {
        var typed = keys == KeyRange.All ? 0 : keys.Key.Length;
        var found = new List<Bytes>();
        while (found.Count < KeysMax)
        {
            // If there are too many keys to list, end the list with the last matching key. Tab inserts the common
            // prefix of the listed keys, and a prefix of both the first and the last key also fits all omitted keys.
            var next = new ScanOptions { Limit = 1, KeysOnly = true, IsReverse = found.Count == KeysMax - 1 };
            if (await view.ScanAsync(keys, next, cancellationToken).FirstOrDefaultAsync(cancellationToken)
                is not { Key: var key })
            {
                break;
            }

            var slash = hasFolders ? key.Span[typed..].IndexOf((byte)'/') : -1;
            found.Add(slash < 0 ? key : (Bytes)key.Memory[..(typed + slash + 1)]);
            keys = keys with { Key = slash < 0 ? (Bytes)(byte[])[.. key.Span, 0] : KeyRange.Prefix(found[^1]).End };
        }

        return found;
    }
}
