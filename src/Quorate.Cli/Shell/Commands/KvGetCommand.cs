using System.CommandLine;
using System.Runtime.CompilerServices;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Client;

namespace Quorate.Cli.Shell.Commands;

/// <summary><c>kvget [-n] [-s] [-range] KEY [MAXKEY] [LIMIT]</c></summary>
internal sealed class KvGetCommand : ReplCommand
{
    private readonly Option<bool> _keysOnly = KeyArguments.Flag("-n", "print only keys");
    private readonly Option<bool> _asText = KeyArguments.Flag("-s", "print quoted text instead of hexadecimal");
    private readonly Option<bool> _counter = KeyArguments.Flag("--counter", "print a counter of `incr` as a number");
    private readonly Option<bool> _weak = KeyArguments.Weak();
    private readonly Option<HistoryPoint?> _at = PointOption.Create("--at", "read at a past revision, time or age");
    private readonly Argument<string?> _limit = KeyArguments.Limit();
    private readonly KeySelection _keys;

    public KvGetCommand(KeyArguments keys)
    {
        _keys = new KeySelection(keys);
        Syntax = _keys.AddTo(
            new Command("kvget", "Read a key, or a range of keys.") { _keysOnly, _asText, _counter, _weak, _limit });
        Syntax.Options.Add(_at);
        Syntax.Aliases.Add("get");
    }

    /// <inheritdoc/>
    public override Command Syntax { get; }

    /// <inheritdoc/>
    public override string Details => "Prints the value, or null if KEY does not exist. LIMIT caps a range.";

    /// <inheritdoc/>
    public override string Examples => "kvget 1234\nkvget -s -range \"users/\"";

    /// <inheritdoc/>
    public override bool TakesBytes => true;

    /// <inheritdoc/>
    public override bool JoinsTransaction => true;

    /// <inheritdoc/>
    public override IEnumerable<string> ArgumentsOf(IReadOnlyList<ReplWord> words) =>
        words.Select((word, i) => i > 0 && words[i - 1].Typed == _at.Name ? word.Text : word.Typed);

    /// <inheritdoc/>
    public override async Task RunAsync(ParseResult parsed, ReplSession session, CancellationToken cancellationToken)
    {
        var open = session.Transactions.FindOpen();
        var reader = parsed.GetValue(_weak) ? open?.Weak : open;
        if (_keys.IsRange(parsed))
        {
            await PrintRangeAsync(parsed, session, reader, cancellationToken);
            return;
        }

        var key = _keys.Read(parsed).Key;
        var found = await session.Call.AskAsync(
            async client => parsed.GetValue(_at) is { } at
                ? await ScanAtAsync(client, key, at, cancellationToken).FirstOrDefaultAsync(cancellationToken)
                : reader is null ? (await client.Kv.GetAsync(key, cancellationToken: cancellationToken)).First
                : await reader.GetAsync(key, cancellationToken),
            cancellationToken);
        session.Out.WriteLine(
            parsed.GetValue(_counter) ? $"{Counter.Decode(found)}"
            : found is null ? "null"
            : session.Notation.Write(found.Value.ToArray(), parsed.GetValue(_asText)));
    }

    private async Task PrintRangeAsync(
        ParseResult parsed, ReplSession session, ITransactionReader? reader, CancellationToken cancellationToken)
    {
        if (parsed.GetValue(_counter))
        {
            throw new CommandException("--counter cannot be used with a range");
        }

        var (keys, keysOnly) = (_keys.Read(parsed), parsed.GetValue(_keysOnly));
        var printer = new RangePrinter(session, parsed.GetValue(_asText), keysOnly);
        if (KeyArguments.LimitOf(parsed, _limit) is var limit and not 0)
        {
            var pairs = session.Call.StreamAsync(
                client => parsed.GetValue(_at) is { } at
                    ? ScanAtAsync(client, keys, at, cancellationToken).TakeWhile((_, i) => limit is null || i < limit)
                    : reader?.ScanAsync(keys, new() { Limit = limit ?? 0, KeysOnly = keysOnly }, cancellationToken)
                    ?? client.Kv.ScanAsync(keys, new() { Limit = limit ?? 0, KeysOnly = keysOnly }, cancellationToken),
                cancellationToken);
            await foreach (var pair in pairs)
            {
                printer.Print(pair);
            }
        }

        printer.End();
    }

    private static async IAsyncEnumerable<KeyValue> ScanAtAsync(
        IQuorateClient client, KeyRange keys, HistoryPoint at,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var past = await client.History.GetAtAsync(keys, at, cancellationToken: cancellationToken);
        await foreach (var pair in past.KeyValues)
        {
            yield return pair;
        }
    }
}
