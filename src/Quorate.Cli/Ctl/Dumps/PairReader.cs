using System.Xml;
using Quorate.Cli.Errors;
using Quorate.Cli.Platform;
using Quorate.Cli.Terminal;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>Reads the pairs of a file or a directory, once to validate them and again to write them.</summary>
internal abstract class PairReader(string name, TransactionLimits limits, CliContext context)
{
    public TransactionLimits Limits => limits;

    /// <summary>Whether the pairs are application settings, whose numbered names form lists.</summary>
    public virtual bool HoldsSettings => false;

    /// <summary>Whether the keys are names within a folder, and so never start with the folder's prefix.</summary>
    public abstract bool OmitsPrefix { get; }

    public IEnumerable<string> Warnings => Notes.Warnings;

    /// <inheritdoc cref="DumpNotes.Empty"/>
    public IReadOnlyDictionary<string, long> Empty => Notes.Empty;

    /// <inheritdoc cref="DumpNotes.Withheld"/>
    public IEnumerable<string> Withheld => Notes.Withheld;

    protected DumpNotes Notes { get; } = new();

    protected string Name => name;

    protected CliContext Context => context;

    /// <summary>Reads all pairs from the beginning, and shows the progress under a title.</summary>
    /// <exception cref="CommandException">The input is invalid.</exception>
    public abstract IEnumerable<DumpPair> Read(string title, CancellationToken cancellationToken);

    /// <summary>The bytes that a put of this pair counts toward the size limit of a transaction.</summary>
    /// <exception cref="CommandException">The cluster would reject the put.</exception>
    public long SizeOf(DumpPair pair)
    {
        var size = Limits.ItemBytes + pair.Key.Length + pair.Value.Length;
        return pair.Key.Length == 0 ? throw Fault($"line {pair.Line}: the key must not be empty")
            : size > Limits.CommitBytes ? throw TooLarge(pair)
            : size;
    }

    /// <summary>Prints the warnings. It throws if the import could delete keys by mistake.</summary>
    /// <param name="deletingFlag">The flag that deletes stored keys missing from the input; null if not given.</param>
    public virtual void Accept(string? deletingFlag)
    {
        foreach (var warning in context.ErrorsAreJson ? [] : Warnings)
        {
            context.Error.WriteLine($"warning: {warning}");
        }
    }

    public void Warn(long line, string warning) => Notes.Warn(line, warning);

    public CommandException Fault(string cause) =>
        new(TablePrinter.Printable($"\"{name}\" cannot be loaded: {cause}"));

    protected virtual CommandException TooLarge(DumpPair pair) =>
        Fault(DumpFile.TooLarge(pair.Line, Limits.CommitBytes).Message);

    /// <summary>The cause to report for an error of a parser or of the file system.</summary>
    protected virtual string Explain(Exception error) => error.Message;

    protected T Guard<T>(Func<T> read)
    {
        try
        {
            return read();
        }
        catch (Exception e) when (
            e is XmlException or InvalidDataException or IOException or UnauthorizedAccessException)
        {
            throw Fault(Explain(e));
        }
    }
}
