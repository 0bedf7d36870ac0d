using System.CommandLine;
using System.Globalization;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Terminal;
using Quorate.Cli.Text;
using Quorate.Client;

namespace Quorate.Cli.Shell.Commands;

/// <summary><c>incr KEY [DELTA]</c></summary>
internal sealed class IncrCommand(KeyArguments keys) : ReplCommand
{
    private readonly Argument<string?> _key = keys.Bytes("KEY");
    private readonly Option<bool> _force = KeyArguments.Flag("--force", "treat any 8 bytes as a counter, even text");

    private readonly Argument<long> _delta = new("DELTA")
    {
        DefaultValueFactory = _ => 1,
        CustomParser = result =>
        {
            var word = result.Tokens[0].Value;
            if (!long.TryParse(word, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var delta))
            {
                result.AddError($"DELTA '{word}' is not a 64-bit integer");
            }

            return delta;
        },
    };

    /// <inheritdoc/>
    public override Command Syntax => field ??= new("incr", "Add to a counter without causing conflicts.")
    {
        _force, _key, _delta,
    };

    /// <inheritdoc/>
    public override string Details =>
        """
        Adds DELTA (default 1) and prints the sum. A counter is a binary 8-byte
        big-endian integer; a missing key counts as 0, and a text value is rejected.
        In a transaction nothing is printed, and other clients may add to the same
        counter without a conflict. Read a counter with `get --counter`.
        """;

    /// <inheritdoc/>
    public override string Examples => "incr \"visits\"\nincr \"stock\" -5";

    /// <inheritdoc/>
    public override bool TakesBytes => true;

    /// <inheritdoc/>
    public override bool JoinsTransaction => true;

    /// <inheritdoc/>
    public override bool Changes(ParseResult parsed) => true;

    /// <inheritdoc/>
    public override async Task RunAsync(ParseResult parsed, ReplSession session, CancellationToken cancellationToken)
    {
        var key = keys.One(parsed, _key);
        if (!parsed.GetValue(_force))
        {
            await RejectTextAsync(key, session, cancellationToken);
        }

        var adjust = new WriteBatch { Adjusts = [(key, parsed.GetValue(_delta))] };
        if (await session.Transactions.WriteAsync(adjust, Syntax.Name, cancellationToken) is not { } commit)
        {
            return;
        }

        try
        {
            var then = new GetOptions { Revision = commit.Revision, IsStaleAllowed = true };
            var sum = await session.Call.Client.Kv.GetAsync(key, then, cancellationToken);
            session.Out.WriteLine(Counter.Decode(sum.First));
        }
        catch (QuorateException e)
        {
            // Do not report this as an error, because the caller might then repeat an increment that has succeeded.
            session.Out.WriteLine($"Added at revision {commit.Revision}; the sum could not be read: {e.Message}");
        }
    }

    // Throws if the key's value looks like text instead of a binary counter. No counter below 6 * 10^17 looks like
    // text. The server cannot enforce this, because existing Raft logs may contain increments of 8-byte text, and must
    // still replay with the same result.
    // In a transaction, this read skips conflict checking, so that concurrent increments do not conflict.
    private static async Task RejectTextAsync(Bytes key, ReplSession session, CancellationToken cancellationToken)
    {
        var open = session.Transactions.FindOpen();
        var current = await session.Call.AskAsync(
            async client => open is null
                ? (await client.Kv.GetAsync(key, cancellationToken: cancellationToken)).First
                : await open.Weak.GetAsync(key, cancellationToken),
            cancellationToken);
        if (current is not null && PlainText.Of(current.Value.Span) is not null)
        {
            var shown = TableText.Cut(QuotedBytes.Write(current.Value.Span, onlyAscii: false), width: 40);
            throw new CommandException(
                $"{session.Notation.WordOf(key)} holds the text {shown}, not a counter; change it with `put`, or "
                + "delete it and let `incr` create a counter"
                + (current.Value.Length == sizeof(long) ? ". If it is a binary counter, add --force" : ""));
        }
    }
}
