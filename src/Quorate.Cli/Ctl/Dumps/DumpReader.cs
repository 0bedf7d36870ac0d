using System.Text;
using System.Xml;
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
    }
}

/// <summary>Reads the pairs of a seekable file in any format, once to validate them and again to write them.</summary>
internal sealed class DumpReader
{
    private readonly Stream _file;
    private readonly string _name;
    private readonly DumpOptions _options;
    private readonly CliContext _context;
    private readonly DumpNotes _notes = new();
    private readonly RecordEncoding _encoding;

    /// <exception cref="CommandException">The format is ambiguous.</exception>
    public DumpReader(Stream file, string name, DumpOptions options, TransactionLimits limits, CliContext context)
    {
        (_file, _name, _options, Limits, _context) = (file, name, options, limits, context);
        Format = Guard(() => DetectFormat(file, name, options, limits.CommitBytes));
        options.Validate(Format);
        _encoding = Format == DumpFormat.Jsonl ? options.Encoding ?? Guard(DetectEncoding) : RecordEncoding.Consul;
    }

    public DumpFormat Format { get; }

    public TransactionLimits Limits { get; }

    private bool IsFormatGuessed => (_options.Format ?? DumpFormats.OfName(_name)) is null;

    /// <summary>Reads the file from its beginning, and shows the progress under a title.</summary>
    /// <exception cref="CommandException">The file is invalid.</exception>
    public IEnumerable<DumpPair> Read(string title, CancellationToken cancellationToken)
    {
        using var progress = new ProgressDisplay(_context);
        using var text = Guard(
            () => Format == DumpFormat.Properties ? PropertiesDump.Open(_file, _notes) : TextEncoding.Open(_file));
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

    /// <summary>The bytes that a put of this pair counts toward the size limit of a transaction.</summary>
    /// <exception cref="CommandException">The cluster would reject the put.</exception>
    public long SizeOf(DumpPair pair)
    {
        var size = Limits.ItemBytes + pair.Key.Length + pair.Value.Length;
        return pair.Key.Length == 0 ? throw Fault($"line {pair.Line}: the key must not be empty")
            : size > Limits.CommitBytes ? throw Fault(DumpFile.TooLarge(pair.Line, Limits.CommitBytes).Message)
            : size;
    }

    /// <summary>
    /// Prints the file's validation warnings. If <c>deletingFlag</c> is set, throws when the file is incomplete or its
    /// format was only guessed, because the import could then delete keys by mistake.
    /// </summary>
    /// <param name="deletingFlag">The flag that deletes stored keys missing from the file; null if not given.</param>
    public void Accept(string? deletingFlag)
    {
        if (deletingFlag is not null && _notes.Incomplete is { } cause)
        {
            throw Fault($"{cause}, so {deletingFlag} would delete the other keys; export all keys, or omit that flag");
        }

        // Do not delete keys if the file's format was only guessed. A failed export may leave just "Error: timeout",
        // which is valid YAML with one key, so all other keys would be deleted.
        if (deletingFlag is not null && Format is DumpFormat.Yaml or DumpFormat.Env && IsFormatGuessed)
        {
            throw Fault($"its format is only a guess; to use {deletingFlag}, confirm it with --format {Format.Name()}");
        }

        foreach (var warning in _context.ErrorsAreJson ? [] : Warnings)
        {
            _context.Error.WriteLine($"warning: {warning}");
        }
    }

    public IEnumerable<string> Warnings => _notes.Warnings;

    /// <inheritdoc cref="DumpNotes.Empty"/>
    public IReadOnlyDictionary<string, long> Empty => _notes.Empty;

    public void Warn(long line, string warning) => _notes.Warn(line, warning);

    public CommandException Fault(string cause) =>
        new(TablePrinter.Printable($"\"{_name}\" cannot be loaded: {cause}"));

    /// <exception cref="InvalidDataException">The format is ambiguous.</exception>
    public static DumpFormat DetectFormat(Stream file, string name, DumpOptions options, long bytesMax)
    {
        var format = options.Format ?? DumpFormats.Detect(file, name);
        using var text = TextEncoding.Open(file);
        return format == DumpFormat.Json ? JsonShape.Detect(new JsonTokens(text, bytesMax), options) : format;
    }

    private RecordEncoding DetectEncoding()
    {
        using var text = TextEncoding.Open(_file);
        return RecordEncodings.Detect(Records(text), _options.IsLenient, _notes);
    }

    private IEnumerable<DumpPair> Parse(TextReader text) => Format switch
    {
        DumpFormat.Xml => XmlDump.Read(text, Limits.CommitBytes),
        DumpFormat.Csv => CsvDump.Read(text, Limits.CommitBytes, _options.Columns, _notes),
        DumpFormat.Yaml => NestedReader.ReadYaml(_file, _options.Document, _notes),
        DumpFormat.Env => new EnvReader(Lines(text), _options.Dialect, _notes) { IsGuess = IsFormatGuessed }.Read(),
        DumpFormat.Properties => PropertiesDump.Read(Lines(text), _options.Document, _notes),
        DumpFormat.Nested => NestedReader.ReadJson(Tokens(text), _notes),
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

    private IEnumerable<JsonRecord> Records(TextReader text) => new JsonRecords(Tokens(text), _options, _notes).Read();

    private SettingsText Lines(TextReader text) => new(text, Limits.CommitBytes);

    private T Guard<T>(Func<T> read)
    {
        try
        {
            return read();
        }
        catch (Exception e) when (e is XmlException or InvalidDataException or IOException)
        {
            throw Fault(e.Message);
        }
    }
}
