using System.Text;
using Quorate.Cli.Ctl.Dumps.Azure;
using Quorate.Cli.Errors;
using Quorate.Cli.Platform;
using Quorate.Cli.Terminal;
using Quorate.Cli.Text;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>One key of a file, the line on which it begins, and the lease that it had.</summary>
internal readonly record struct DumpPair(byte[] Key, byte[] Value, long Line, long Lease = 0);

/// <summary>How to read a dump file. A null format or encoding is detected automatically.</summary>
internal sealed record DumpOptions(DumpFormat? Format, RecordEncoding? Encoding)
{
    /// <summary>
    /// Whether to assume base64 by default and accept unknown fields in records, as scripts that call <c>kvload</c>
    /// expect.
    /// </summary>
    public bool IsLenient { get; init; }

    /// <summary>The document to read from a file that has several, counted from 1.</summary>
    public long? Document { get; init; }

    /// <summary>Whether the caller skips records with a lease, so that they need no warning.</summary>
    public bool SkipsLeased { get; init; }

    public EnvDialect? Dialect { get; init; }

    /// <summary>The text that stands for a key's slash in the names of a .env or properties file.</summary>
    public string? Separator { get; init; }

    public CsvColumns Columns { get; init; } = new();

    /// <summary>The labels to read from an Azure export. A later one overrides, and an empty one means none.</summary>
    public IReadOnlyList<string> Labels { get; init; } = [];

    /// <summary>The prefix to remove from the settings of an Azure export. Its feature flags have none.</summary>
    public string AzurePrefix { get; init; } = "";

    /// <summary>Whether any flag describes the syntax of a file.</summary>
    public bool DescribesSyntax => (Format, Encoding, Document, Separator, Labels) is not (null, null, null, null, []);

    public static DumpOptions Of(string? format, bool isText, bool isBase64) => isText && isBase64
        ? throw CommandException.Usage("--text and --base64 cannot be used together")
        : new(DumpFormats.Parse(format), isText ? RecordEncoding.Text : isBase64 ? RecordEncoding.Base64 : null);

    /// <exception cref="CommandException">An option does not apply to the format.</exception>
    public void Validate(DumpFormat format)
    {
        if (Document is not null && format is not (DumpFormat.Yaml or DumpFormat.Properties))
        {
            throw CommandException.Usage("--document applies only to --format yaml and properties");
        }

        if (Separator is not null && format is not (DumpFormat.Env or DumpFormat.Properties))
        {
            throw CommandException.Usage("--separator applies only to --format env and properties");
        }

        if (Labels.Count > 0 && format != DumpFormat.Azure)
        {
            throw CommandException.Usage("--label applies only to --format azure");
        }
    }
}

/// <summary>Reads the pairs of a seekable file in any format.</summary>
internal sealed class DumpReader : PairReader
{
    private readonly Stream _file;
    private readonly DumpOptions _options;
    private readonly RecordEncoding _encoding;

    /// <exception cref="CommandException">The format is ambiguous.</exception>
    public DumpReader(Stream file, string name, DumpOptions options, TransactionLimits limits, CliContext context)
        : base(name, limits, context)
    {
        (_file, _options) = (file, options);
        Format = Guard(() => DetectFormat(file, name, options, limits.CommitBytes));
        options.Validate(Format);
        _encoding = Format == DumpFormat.Jsonl ? options.Encoding ?? Guard(DetectEncoding) : RecordEncoding.Consul;
    }

    public DumpFormat Format { get; }

    /// <inheritdoc/>
    public override bool HoldsSettings => Format.HoldsSettings();

    /// <inheritdoc/>
    public override bool OmitsPrefix => HoldsSettings;

    private bool IsFormatGuessed => (_options.Format ?? DumpFormats.OfName(Name)) is null;

    /// <inheritdoc/>
    public override IEnumerable<DumpPair> Read(string title, CancellationToken cancellationToken)
    {
        using var progress = new ProgressDisplay(Context);
        using var text = Guard(
            () => Format == DumpFormat.Properties ? PropertiesDump.Open(_file, Notes) : TextEncoding.Open(_file));
        using var pairs = Guard(() => Parse(text).GetEnumerator());
        Func<bool> advance = pairs.MoveNext;
        for (var length = _file.Length; Guard(advance);)
        {
            cancellationToken.ThrowIfCancellationRequested();
            yield return Format is DumpFormat.Env or DumpFormat.Properties ? Nest(pairs.Current) : pairs.Current;
            if (length > DumpFile.QuietBytes)
            {
                progress.Report(title, _file.Position, length);
            }
        }
    }

    /// <inheritdoc/>
    public override void Accept(string? deletingFlag)
    {
        if (deletingFlag is not null && Notes.Incomplete is { } cause)
        {
            throw Fault($"{cause}, so {deletingFlag} would delete the other keys; export all keys, or omit that flag");
        }

        // Do not delete keys if the file's format was only guessed. A failed export may leave just "Error: timeout",
        // which is valid YAML with one key, so all other keys would be deleted.
        if (deletingFlag is not null && Format is DumpFormat.Yaml or DumpFormat.Env && IsFormatGuessed)
        {
            throw Fault($"its format is only a guess; to use {deletingFlag}, confirm it with --format {Format.Name()}");
        }

        base.Accept(deletingFlag);
    }

    /// <exception cref="InvalidDataException">The format is ambiguous.</exception>
    public static DumpFormat DetectFormat(Stream file, string name, DumpOptions options, long bytesMax)
    {
        var format = options.Format ?? DumpFormats.Detect(file, name);
        return format == DumpFormat.Json ? JsonShape.Detect(file, bytesMax, options) : format;
    }

    // A parser's advice would make the user force a file into a format that it does not have.
    protected override string Explain(Exception error) =>
        error is not IOException && IsFormatGuessed && ForeignFormats.Identify(_file, Name) is { } format
            ? $"it looks like {format}, which cannot be split into keys; convert it to JSON or YAML, or "
                + ForeignFormats.StoreWhole
            : error.Message;

    private RecordEncoding DetectEncoding()
    {
        using var text = TextEncoding.Open(_file);
        return RecordEncodings.Detect(Records(text), _options.IsLenient, Notes);
    }

    private IEnumerable<DumpPair> Parse(TextReader text) => Format switch
    {
        DumpFormat.Xml => XmlDump.Read(text, Limits.CommitBytes),
        DumpFormat.Csv => CsvDump.Read(text, Limits.CommitBytes, _options.Columns, Notes),
        DumpFormat.Yaml => NestedReader.ReadYaml(_file, _options.Document, Notes),
        DumpFormat.Env => new EnvReader(Lines(text), _options.Dialect, Notes) { IsGuess = IsFormatGuessed }.Read(),
        DumpFormat.Properties => PropertiesDump.Read(Lines(text), _options.Document, Notes),
        DumpFormat.Nested => NestedReader.ReadJson(Tokens(text), Notes),
        DumpFormat.Azure => new AzureReader(_options, Notes).Read(Tokens(text)),
        _ => Records(text).Select(record => record.Decode(_encoding)),
    };

    private DumpPair Nest(DumpPair pair)
    {
        if (_options.Separator is { } separator)
        {
            var name = Encoding.UTF8.GetString(pair.Key);
            return pair with { Key = Encoding.UTF8.GetBytes(name.Replace(separator, "/")) };
        }

        if (Format == DumpFormat.Env && pair.Key.AsSpan().Trim((byte)'_').IndexOf("__"u8) >= 0)
        {
            Warn(pair.Line, "__ in a name is stored as it is; for .NET's configuration provider, add --separator __");
        }

        return pair;
    }

    private JsonTokens Tokens(TextReader text) => new(text, Limits.CommitBytes);

    private IEnumerable<JsonRecord> Records(TextReader text) => new JsonRecords(Tokens(text), _options, Notes).Read();

    private SettingsText Lines(TextReader text) => new(text, Limits.CommitBytes);
}
