using System.CommandLine;
using Quorate.Cli.Ctl.Keys;
using Quorate.Cli.Ctl.Printing;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Client;
using Shared;

namespace Quorate.Cli.Shell.Commands;

/// <summary><c>kvget [-n] [-s] [-range] KEY [MAXKEY] [LIMIT]</c></summary>
internal sealed class KvGetCommand : KeyCommand
{
    private static readonly string[] TransactionOptions =
    [
        "-n", "-s", "--counter", "--weak", .. KeySelection.Options, MatchOption.Name, "--limit", "--keys-only",
        "--count-only", "--print-value-only", "--raw", "--fail-missing",
    ];

    private readonly Option<bool> _keysOnly = KeyArguments.Flag("-n", "Print only the keys of a range.");
    private readonly Option<bool> _asText = KeyArguments.Flag("-s", "Print quoted text instead of hexadecimal.");
    private readonly Option<bool> _counter = KeyArguments.Flag("--counter", "Print a counter of `incr` as a number.");
    private readonly Option<bool> _weak = KeyArguments.Weak();
    private readonly Argument<string?> _limit = KeyArguments.Limit();
    private readonly GetArguments _arguments;

    public KvGetCommand(KeyArguments keys, CliContext context)
        : base(context)
    {
        _arguments = new GetArguments(new KeySelection(keys));
        var syntax = new Command("kvget", "Read a key, or a range of keys.")
        {
            _keysOnly, _asText, _counter, _weak, _limit,
        };
        syntax.Aliases.Add(GetCommand.Name);
        _arguments.AddTo(syntax, Formats);
        Syntax = WithFormats(syntax);
    }

    /// <inheritdoc/>
    public override Command Syntax { get; }

    /// <inheritdoc/>
    public override string Details => "Prints the value, or null if KEY does not exist. LIMIT caps a range.";

    /// <inheritdoc/>
    public override string Examples => "kvget 1234\nkvget -s -range \"users/\"\nget --match \"users/*/name\"";

    /// <inheritdoc/>
    public override async Task RunAsync(ParseResult parsed, ReplSession session, CancellationToken cancellationToken)
    {
        var request = _arguments.Read(parsed);
        var printer = CreatePrinter(parsed, session, isOneKey: request is { Get.Keys.IsOneKey: true, Pattern: null });
        var limit = KeyArguments.LimitOf(parsed, _limit);
        if (limit == 0)
        {
            // Unlike --limit 0, a LIMIT of 0 selects nothing.
            printer.EndKeys(count: 0, more: false);
            return;
        }

        var options = request.Get.Options!;
        options = options with { Limit = limit ?? options.Limit, KeysOnly = printer.Parts == KeyParts.Keys };
        request = request with { Get = request.Get with { Options = options } };
        var found = 0L;
        if (request.Point is null && FindTransaction(parsed, session, TransactionOptions) is { } open)
        {
            var reader = parsed.GetValue(_weak) ? open.Weak : open;
            found = await ReadInTransactionAsync(session, reader, request, printer, cancellationToken);
        }
        else
        {
            await PrintAsync(parsed, session, printer, async (call, chosen) =>
            {
                found = await request.RunAsync(call, chosen, cancellationToken);

                // Permazen prints no hint.
                if (found == 0 && session.Notation != ByteNotation.Hexadecimal)
                {
                    await request.ReportMissingAsync(call, cancellationToken);
                }
            });
        }

        if (found == 0 && _arguments.FailsIfMissing(parsed))
        {
            throw new CommandException("no key was found") { Code = "not_found" };
        }
    }

    private static async Task<long> ReadInTransactionAsync(
        ReplSession session, ITransactionReader reader, GetRequest request, NotationPrinter printer,
        CancellationToken cancellationToken)
    {
        var (keys, options, pattern) = (request.Get.Keys, request.Get.Options!, request.Pattern);
        var limit = options.CountOnly ? 0 : options.Limit;
        var scan = new ScanOptions { Limit = pattern is null ? limit : 0, KeysOnly = options.KeysOnly };
        var count = 0L;
        await foreach (var pair in session.Call.StreamAsync(_ => Read(), cancellationToken))
        {
            printer.PrintKeys([pair]);
            count++;
        }

        printer.EndKeys(count, more: false);
        return count;

        IAsyncEnumerable<KeyValue> Read()
        {
            if (pattern is null)
            {
                return keys.IsOneKey ? ReadOneAsync() : reader.ScanAsync(keys, scan, cancellationToken);
            }

            var (first, end) = KeyBounds.RangeOf(pattern);
            return reader.ScanAsync(new KeyRange(first, end), scan, cancellationToken)
                .Where(pair => pattern.Matches(pair.Key.Span)).TakeWhile((_, i) => limit <= 0 || i < limit);
        }

        async IAsyncEnumerable<KeyValue> ReadOneAsync()
        {
            if (await reader.GetAsync(keys.Key, cancellationToken) is { } pair)
            {
                yield return pair;
            }
        }
    }

    private NotationPrinter CreatePrinter(ParseResult parsed, ReplSession session, bool isOneKey)
    {
        var parts = parsed.GetValue(_keysOnly) && !isOneKey ? KeyParts.Keys : _arguments.PartsOf(parsed);
        if (parsed.GetValue(_counter) && (!isOneKey || parts == KeyParts.Keys))
        {
            throw new CommandException("--counter cannot be used with a range or --keys-only");
        }

        return new NotationPrinter(session, parts)
        {
            IsOneKey = isOneKey,
            AsText = parsed.GetValue(_asText),
            IsCounter = parsed.GetValue(_counter),
        };
    }
}
