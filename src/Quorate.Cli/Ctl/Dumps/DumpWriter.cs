using System.Text;
using System.Text.Unicode;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Terminal;
using Quorate.Cli.Text;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>Exports the keys as of one revision in the given file format, and shows the progress.</summary>
internal sealed class DumpWriter(ClientCall call, DumpFormat format)
{
    /// <summary>
    /// Protects the exported revision from compaction for only a minute at a time, so that a killed export does not
    /// block compaction for long. Each read renews the protection as needed.
    /// </summary>
    public static readonly TransactionOptions Pinned =
        new() { PinTime = TimeSpan.FromMinutes(1), TimeLimit = Timeout.InfiniteTimeSpan };

    public DumpFormat Format => format;

    /// <summary>Whether JSON records are written as plain text, with base64 only for binary data.</summary>
    public bool AsText
    {
        get;
        init => field = value && format == DumpFormat.Xml
            ? throw new CommandException("XML dumps are always hexadecimal; use a .jsonl or .csv file with --text")
            : value;
    }

    /// <summary>Whether every JSON record has an <c>encoding</c> field.</summary>
    public bool StatesEncoding { get; init; }

    /// <summary>Required for the formats that hold settings.</summary>
    public SettingsWriter? Settings { get; init; }

    /// <summary>Whether JSON records name their lease, which keeps an import from reviving a lock.</summary>
    public bool MarksLeases { get; init; }

    /// <summary>The number of written keys that have a lease, and the last of them.</summary>
    public (long Count, Bytes Example) Leased { get; private set; }

    public bool IndentsXml { get; init; }

    public bool ShowsProgress { get; init; } = true;

    /// <summary>The length of the prefix to strip from each key when it is written as a setting name.</summary>
    public int PrefixLength { get; init; }

    /// <summary>The number of keys written so far.</summary>
    public long Count { get; private set; }

    public static CommandException NotText(KeyValue pair) => new(
        $"the key {QuotedBytes.Write(pair.Key.Span, onlyAscii: false)} or its value is binary, which this format "
        + "cannot hold; use --format json");

    public Task WriteAsync(ITransaction transaction, KeyRange range, Stream file, CancellationToken token) =>
        WriteAsync(transaction.ScanAsync(range, cancellationToken: token), range, file, token);

    /// <summary>Writes some pairs of a range. The range is only counted, to show the progress.</summary>
    public async Task WriteAsync(
        IAsyncEnumerable<KeyValue> pairs, KeyRange range, Stream file, CancellationToken cancellationToken)
    {
        await (format switch
        {
            DumpFormat.Csv => CsvDump.WriteAsync(ScanAsync(), file),
            DumpFormat.Xml => XmlDump.WriteAsync(ScanAsync(), file, IndentsXml),
            _ when format.HoldsSettings() => WriteSettingsAsync(),
            _ => JsonDump.WriteAsync(ScanAsync(), file, this),
        });

        async Task WriteSettingsAsync()
        {
            try
            {
                Settings!.Write(await ScanAsync().Select(ToSetting).ToListAsync(cancellationToken), file);
            }
            catch (OutOfMemoryException)
            {
                throw new CommandException(
                    "the settings do not fit into memory; use a longer --prefix, or --format json, which is streamed");
            }
        }

        async IAsyncEnumerable<KeyValue> ScanAsync()
        {
            using var progress = new ProgressDisplay(call.Context, "keys");
            var (bytes, total) = (0L, (long?)null);
            await foreach (var pair in pairs)
            {
                if (format.HoldsSettings() && SettingNames.IsFolder(pair) && !Settings!.Expects(ToSetting(pair).Name))
                {
                    continue;
                }

                yield return pair;
                Count++;
                Leased = pair.Lease.Value == 0 ? Leased : (Leased.Count + 1, pair.Key);
                if (ShowsProgress && (bytes += pair.Key.Length + pair.Value.Length) > DumpFile.QuietBytes)
                {
                    // The count is only for the progress bar, so it need not come from the exported revision.
                    var counting = new GetOptions { CountOnly = true, IsStaleAllowed = true };
                    total ??= (await call.Client.Kv.GetAsync(range, counting, cancellationToken)).Count;
                    progress.Report("saving", Count, total);
                }
            }
        }
    }

    private ExportedSetting ToSetting(KeyValue pair) => IsText(pair.Key.Span[PrefixLength..]) && IsText(pair.Value.Span)
        ? new(Encoding.UTF8.GetString(pair.Key.Span[PrefixLength..]), pair.Value.Span.ToArray())
        : throw NotText(pair);

    // All formats but .env can escape control characters, such as those in the color codes of a log pattern.
    private bool IsText(ReadOnlySpan<byte> bytes) => format == DumpFormat.Env
        ? PlainText.Of(bytes) is not null
        : Utf8.IsValid(bytes) && !bytes.Contains((byte)0) && bytes.IndexOf("\uFFFF"u8) < 0;
}
