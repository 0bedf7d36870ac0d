using Quorate.Cli.Ctl;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Terminal;

namespace Quorate.Cli.Shell;

/// <summary>The shell's state between commands. Disposing it ends its transaction, watches and locks.</summary>
internal sealed class ReplSession : IAsyncDisposable
{
    public ReplSession(ClientCall call, ReplSettings settings, ReplNotices notices)
    {
        (Call, Settings, Notices) = (call, settings, notices);
        Transactions = new ReplTransactions(call, notices);
        Watches = new ReplWatches(call, Notation, notices);
        Locks = new ReplLocks(call, Notation, notices);
    }

    /// <summary>The client and the console.</summary>
    public ClientCall Call { get; }

    public ReplSettings Settings { get; }

    /// <summary>Prints background messages between commands.</summary>
    public ReplNotices Notices { get; }

    /// <summary>The open transaction, and the last one that failed.</summary>
    public ReplTransactions Transactions { get; }

    /// <summary>The watches in the background.</summary>
    public ReplWatches Watches { get; }

    /// <summary>The locks that the shell holds.</summary>
    public ReplLocks Locks { get; }

    /// <summary>The input that the running command came from.</summary>
    public IReplLines Lines { get; set; } = new ScriptLines(LineReader.Of(""), "");

    /// <summary>Whether the time of each command is printed.</summary>
    public bool IsTiming { get; set; }

    /// <summary>Whether the shell should exit.</summary>
    public bool IsOver { get; set; }

    /// <summary>How keys and values are written.</summary>
    public ByteNotation Notation => Settings.Notation;

    /// <summary>Where commands print.</summary>
    public TextWriter Out => Call.Context.Out;

    /// <summary>Prints a line in a style.</summary>
    public void PrintLine(string text, LineStyle style) =>
        Out.WriteLine(new ScreenLine(text, style).Painted(Call.Context.HasColor));

    /// <summary>Throws unless the shell may change keys or members now.</summary>
    /// <exception cref="CommandException">
    /// The shell is read-only, or a command in its transaction has failed.
    /// </exception>
    public void RequireWritable(string command)
    {
        if (Settings.IsReadOnly)
        {
            throw new CommandException($"{command} is not allowed: this shell was started with --read-only");
        }

        Transactions.RequireUnspoiled();
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await Watches.DisposeAsync();
        await Transactions.EndAsync();
        await Locks.DisposeAsync();
    }
}
