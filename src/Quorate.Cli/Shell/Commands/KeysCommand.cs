using System.CommandLine;
using System.IO.Enumeration;
using System.Text;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Terminal;
using Quorate.Cli.Text;
using Quorate.Client;

namespace Quorate.Cli.Shell.Commands;

/// <summary><c>keys [KEY]</c>, for people who know Redis.</summary>
internal sealed class KeysCommand : ReplCommand
{
    private readonly Argument<string?> _pattern = new("KEY") { Arity = ArgumentArity.ZeroOrOne };

    /// <inheritdoc/>
    public override Command Syntax => field ??= new("keys", "List keys, one per line.") { _pattern };

    /// <inheritdoc/>
    public override string Details =>
        """
        Lists all keys, or those that start with KEY. If KEY contains *, it is a
        pattern for the whole key. As in Redis, and unlike in `get --match`, this *
        matches any text, including slashes.
        """;

    /// <inheritdoc/>
    public override string Examples => "keys\nkeys \"users/\"\nkeys \"users/*/name\"";

    /// <inheritdoc/>
    public override bool TakesBytes => true;

    /// <inheritdoc/>
    public override bool JoinsTransaction => true;

    /// <inheritdoc/>
    public override Task RunAsync(ParseResult parsed, ReplSession session, CancellationToken cancellationToken)
    {
        var word = parsed.GetValue(_pattern) ?? "";
        var isText = session.Notation.ShowsText(asText: QuotedBytes.IsQuoted(word));
        if (session.Notation.Read(isText ? word : word.TrimEnd('*'), out var bytes) is { } error)
        {
            throw new CommandException($"KEY {error}");
        }

        // Latin-1 turns each byte into one character, so binary keys match too.
        var star = isText ? Array.IndexOf(bytes, (byte)'*') : -1;
        var pattern = star < 0 ? "*" : Encoding.Latin1.GetString(bytes).Replace(@"\", @"\\").Replace("?", @"\?");
        var range = KeyRange.Prefix(star < 0 ? bytes : bytes[..star]);
        return session.Transactions.ReadAsync(TransactionOptions.Default, PrintAsync, cancellationToken);

        async Task PrintAsync(ITransaction transaction)
        {
            var count = 0L;
            await foreach (var pair in transaction.ScanAsync(range, new() { KeysOnly = true }, cancellationToken))
            {
                var key = Encoding.Latin1.GetString(pair.Key.Span);
                if (FileSystemName.MatchesSimpleExpression(pattern, key, ignoreCase: false))
                {
                    session.Out.WriteLine(session.Notation.WordOf(pair.Key));
                    count++;
                }
            }

            if (session.Lines.IsTyped)
            {
                session.PrintLine(Plural.Of(count, "key"), LineStyle.Dim);
            }
        }
    }
}
