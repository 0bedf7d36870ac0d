using System.Xml;
using Quorate.Cli.Common;
using Quorate.Cli.Common.Progress;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>One key of a file, and the line on which it begins.</summary>
internal readonly record struct DumpPair(byte[] Key, byte[] Value, long Line);

/// <summary>How to read a dump file. A null format or encoding is detected automatically.</summary>
internal sealed record DumpOptions(DumpFormat? Format, RecordEncoding? Encoding)
{
    /// <summary>
    /// Whether to assume base64 by default and accept unknown fields in records, as scripts that call <c>kvload</c>
    /// expect.
    /// </summary>
    public bool IsLenient { get; init; }

    public static DumpOptions Of(string? format, bool isText, bool isBase64) => isText && isBase64
        ? throw CommandException.Usage("--text and --base64 cannot be used together")
        : new(DumpFormats.Parse(format), isText ? RecordEncoding.Text : isBase64 ? RecordEncoding.Base64 : null);
}

/// <summary>Reads the pairs of a seekable file in any format, once to validate them and again to write them.</summary>
internal sealed class DumpReader
{
    // The size limit for YAML and .env files, which are read into memory whole.
    private const long SettingsBytesMax = 64 << 20;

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
        Format = Guard(DetectFormat);
        _encoding = Format == DumpFormat.Jsonl ? options.Encoding ?? Guard(DetectEncoding) : RecordEncoding.Consul;
    }

    public DumpFormat Format { get; }

    public TransactionLimits Limits { get; }

    /// <summary>Reads the file from its beginning, and shows the progress under a title.</summary>
    /// <exception cref="CommandException">The file is invalid.</exception>
    public IEnumerable<DumpPair> Read(string title, CancellationToken cancellationToken)
    {
        using var progress = new ProgressDisplay(_context);
        using var text = TextEncoding.Open(_file);
        using var pairs = Guard(() => Parse(text).GetEnumerator());
        Func<bool> advance = pairs.MoveNext;
        for (var length = _file.Length; Guard(advance);)
        {
            cancellationToken.ThrowIfCancellationRequested();
            yield return pairs.Current;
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
        if (deletingFlag is not null && Format is DumpFormat.Yaml or DumpFormat.Env
            && (_options.Format ?? DumpFormats.OfName(_name)) is null)
        {
            var format = Format.ToString().ToLowerInvariant();
            throw Fault($"its format is only a guess; to use {deletingFlag}, confirm it with --format {format}");
        }

        foreach (var warning in _context.ErrorsAreJson ? [] : Warnings)
        {
            _context.Error.WriteLine($"warning: {warning}");
        }
    }

    public IEnumerable<string> Warnings => _notes.Warnings;

    public CommandException Fault(string cause) =>
        new(TablePrinter.Printable($"\"{_name}\" cannot be loaded: {cause}"));

    private DumpFormat DetectFormat()
    {
        var format = _options.Format ?? DumpFormats.Detect(_file, _name);
        using var text = TextEncoding.Open(_file);
        return format == DumpFormat.Json ? JsonShape.Detect(Tokens(text), _options) : format;
    }

    private RecordEncoding DetectEncoding()
    {
        using var text = TextEncoding.Open(_file);
        return RecordEncodings.Detect(Records(text), _options.IsLenient, _notes);
    }

    private IEnumerable<DumpPair> Parse(TextReader text) => Format switch
    {
        DumpFormat.Xml => XmlDump.Read(text, Limits.CommitBytes),
        DumpFormat.Csv => CsvDump.Read(text, Limits.CommitBytes),
        DumpFormat.Yaml => NestedReader.ReadYaml(ReadAll(text), _notes),
        DumpFormat.Env => EnvDump.Read(ReadAll(text), _notes),
        DumpFormat.Nested => NestedReader.ReadJson(Tokens(text), _notes),
        _ => Records(text).Select(record => record.Decode(_encoding)),
    };

    private JsonTokens Tokens(TextReader text) => new(text, Limits.CommitBytes);

    private IEnumerable<JsonRecord> Records(TextReader text) => new JsonRecords(Tokens(text), _options, _notes).Read();

    private string ReadAll(TextReader reader)
    {
        var text = _file.Length <= SettingsBytesMax
            ? reader.ReadToEnd().TrimStart(TextEncoding.ByteOrderMark).Replace("\r\n", "\n").Replace('\r', '\n')
            : throw Fault($"YAML and .env files are limited to {SettingsBytesMax >> 20} MiB; use JSON");
        return text.IndexOf(TextEncoding.Invalid) is >= 0 and var at
            ? throw Fault($"line {text.AsSpan(0, at).Count('\n') + 1} {TextEncoding.NotUtf8}")
            : text;
    }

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
