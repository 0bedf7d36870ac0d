using Quorate.Cli.Errors;
using Quorate.Cli.Text;
using Quorate.Client;
using Shared;

namespace Quorate.Cli.Ctl.Keys;

/// <summary>What to try if a key selects nothing, in the syntax of the command line or of the shell.</summary>
internal static class KeyHints
{
    /// <summary>Advice for a key that was probably meant as a pattern; null for any other key.</summary>
    public static string? SuggestPattern(ClientCall call, string command, Bytes key) =>
        key.Span.Contains((byte)'*') && KeyPattern.TryParse(key.Span, out _, out _)
            ? $"to use * as a wildcard, run: {LineOf(call, key, command, MatchOption.Name)}"
            : null;

    /// <summary>Prints "key not found" to standard error, with a way to find the keys that exist.</summary>
    public static async Task PrintMissingAsync(
        ClientCall call, Bytes key, GetOptions asked, CancellationToken cancellationToken)
    {
        var advice = SuggestPattern(call, GetCommand.Name, key) ?? await SuggestListingAsync();
        call.Context.Error.WriteLine(advice is null ? "key not found" : $"key not found; {advice}");

        async Task<string?> SuggestListingAsync()
        {
            var topLevel = $"to browse the keys, run: {LineOf(call, Bytes.Empty, LsCommand.Name)}";
            try
            {
                if (await HasKeysAsync(KeyRange.Prefix(key)))
                {
                    return $"to list the keys with this prefix, run: {LineOf(call, key, LsCommand.Name)}";
                }

                return await HasKeysAsync(KeyRange.All) ? topLevel : "the store is empty";
            }
            catch (QuorateException fault)
            {
                // The get itself has succeeded, so a failure here only affects the hint.
                return fault.IsAccessDenied ? null : topLevel;
            }
        }

        async Task<bool> HasKeysAsync(KeyRange keys)
        {
            var one = new GetOptions { Limit = 1, KeysOnly = true, IsStaleAllowed = asked.IsStaleAllowed };
            var found = await call.AskAsync(
                client => client.Kv.GetAsync(keys, one, cancellationToken), cancellationToken);
            return found.First is not null;
        }
    }

    // An empty key is left out.
    private static string LineOf(ClientCall call, Bytes key, params string[] words)
    {
        if (call.ShellNotation is { } notation)
        {
            return string.Join(' ', key.IsEmpty ? words : [.. words, notation.WordOf(key)]);
        }

        string[] dashes = key.Span is [(byte)'-', ..] ? ["--"] : [];
        return ShellLine.Of(call.Context.Called, key.IsEmpty ? words : [.. words, .. dashes, $"{key}"]);
    }
}
