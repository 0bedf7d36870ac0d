using System.Threading.Channels;
using Quorate.Cli.Platform;
using Quorate.Cli.Terminal;

namespace Quorate.Cli.Shell;

/// <summary>
/// Interactive input with editing, history and completion. Keys are read continuously: text that is typed during a
/// command starts the next line, and Ctrl-C cancels the command.
/// </summary>
internal sealed class PromptLines : IReplLines, IDisposable
{
    // The maximum number of queued keystrokes. Reading a longer paste pauses until the queue has space.
    private const int KeysMax = 64 * 1024;
    private const int CharsMax = 64 * 1024;

    private readonly CliContext _context;
    private readonly ReplPrompt _prompt;
    private readonly ReplCompletion _completion;
    private readonly PasswordLines _passwords;
    private readonly LinePainter _painter;
    private readonly LineEditor _editor;

    // A null item signals that the prompt has changed.
    private readonly Channel<ConsoleKeyInfo?> _keys = Channel.CreateUnbounded<ConsoleKeyInfo?>();
    private readonly SemaphoreSlim _space = new(KeysMax);
    private readonly Lock _gate = new();
    private HistoryFile? _history;
    private string? _last;
    private string? _partPrompt;
    private CancellationTokenSource? _commands;

    /// <param name="context">The terminal.</param>
    /// <param name="prompt">Supplies the prompt.</param>
    /// <param name="history">The history file; null for none.</param>
    /// <param name="completion">Provides tab completion.</param>
    /// <param name="colors">The syntax colours.</param>
    /// <param name="passwords">Recognizes the lines that must not be kept.</param>
    public PromptLines(
        CliContext context, ReplPrompt prompt, HistoryFile? history, ReplCompletion completion,
        ReplColors colors, PasswordLines passwords)
    {
        _passwords = passwords;
        (_context, _prompt, _history, _completion) = (context, prompt, history, completion);
        _painter = new LinePainter(context, text => _partPrompt is null ? colors.Of(text) : null);
        IReadOnlyList<string> kept = [];
        UseHistory(file => kept = file.Load());
        _last = kept.LastOrDefault();
        _editor = new LineEditor(kept, CharsMax);
        KeyReader.Start(context.ReadKey, Take, end: () => _keys.Writer.TryComplete());
    }

    /// <inheritdoc/>
    public string Place => "";

    /// <inheritdoc/>
    public bool EndAtFailure => false;

    /// <inheritdoc/>
    public IReadOnlyList<string> History => _editor.History;

    private string Prompt => _partPrompt ?? _prompt.Text;

    /// <inheritdoc/>
    public async Task<string?> ReadAsync(CancellationToken cancellationToken)
    {
        EndCommands();
        _partPrompt = null;
        _editor.Clear();
        await _prompt.UpdateAsync(cancellationToken);
        return await _prompt.FollowWhileAsync(EditAsync(cancellationToken), () => _keys.Writer.TryWrite(null));
    }

    /// <inheritdoc/>
    public Task<string?> ReadMoreAsync(string prompt, CancellationToken cancellationToken)
    {
        _partPrompt = prompt;
        return EditAsync(cancellationToken);
    }

    /// <summary>Reads a password, which is neither shown nor kept. Returns null if the user cancels.</summary>
    public async Task<string?> ReadHiddenAsync(string prompt, CancellationToken cancellationToken)
    {
        var (hidden, result) = (new LineEditor(charsMax: CharsMax), EditResult.Editing);
        _painter.Paint(prompt, "", 0);
        while (result is EditResult.Editing or EditResult.Completing && await WaitForKeyAsync(cancellationToken))
        {
            if (_keys.Reader.TryRead(out var next) && next is { } key)
            {
                _space.Release();
                result = hidden.Press(key);
            }
        }

        _painter.Leave(prompt, "");
        return result == EditResult.Entered ? hidden.Text : null;
    }

    /// <inheritdoc/>
    public CancellationToken BeginCommands(CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            _commands = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            return _commands.Token;
        }
    }

    /// <summary>Writes whole lines above what is being typed.</summary>
    public void WriteAbove(TextWriter output, string lines) => _painter.WriteAbove(output, lines);

    /// <summary>Cancels any running command. The thread that reads keys runs until the process exits.</summary>
    public void Dispose()
    {
        EndCommands();
        _space.Dispose();
    }

    private async Task<string?> EditAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            // Redraw only when no key is queued, so that pasted text is not drawn one character at a time.
            if (!_keys.Reader.TryRead(out var next) || next is not { } key)
            {
                _painter.Paint(Prompt, _editor.Text, _editor.Cursor);
                if (!await WaitForKeyAsync(cancellationToken))
                {
                    _painter.Leave(Prompt, _editor.Text);
                    return null;
                }

                continue;
            }

            _space.Release();
            switch (_editor.Press(key))
            {
                case EditResult.Editing when key is { Key: ConsoleKey.L, Modifiers: ConsoleModifiers.Control }:
                    _painter.Clear();
                    break;
                case EditResult.Entered when Enter() is { } line:
                    return line;
                case EditResult.Completing when _partPrompt is null:
                    await CompleteAsync(cancellationToken);
                    break;
                case EditResult.Interrupted when _partPrompt is null:
                    _painter.Leave(Prompt, $"{_editor.Text}^C");
                    _editor.Clear();
                    break;
                case EditResult.Quit or EditResult.Interrupted:
                    _painter.Leave(Prompt, "");
                    return null;
            }
        }
    }

    private void EndCommands()
    {
        lock (_gate)
        {
            _commands?.Dispose();
            _commands = null;
        }
    }

    private void Take(ConsoleKeyInfo key)
    {
        if (key is { Key: ConsoleKey.C, Modifiers: ConsoleModifiers.Control })
        {
            lock (_gate)
            {
                if (_commands is not null)
                {
                    _commands.Cancel();
                    return;
                }
            }
        }

        _space.Wait();
        _keys.Writer.TryWrite(key);
    }

    // Returns false if the terminal has closed or the shell is stopping.
    private async Task<bool> WaitForKeyAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await _keys.Reader.WaitToReadAsync(cancellationToken);
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }

    // Returns the entered line, or null if there is nothing to run.
    private string? Enter()
    {
        _painter.Leave(Prompt, _editor.Text);
        if (_editor.IsCut)
        {
            _editor.Clear();
            _context.Error.WriteLine(
                $"error: the line is longer than {CharsMax} characters and was not run; use a script with -f");
            return null;
        }

        var isSecret = _partPrompt is null && _passwords.MayHoldPassword(_editor.Text);
        var line = _editor.TakeLine(remembers: !isSecret);
        if (line.Length == 0)
        {
            return _partPrompt is null ? null : line;
        }

        if (line != _last && !isSecret)
        {
            UseHistory(file => file.Add(line));
            _last = line;
        }

        return line;
    }

    private async Task CompleteAsync(CancellationToken cancellationToken)
    {
        var typed = _editor.Text[.._editor.Cursor];
        var candidates = await _completion.CompleteAsync(typed, cancellationToken);
        if (!_editor.TryComplete(candidates, ReplParser.LastWordStart(typed)) && candidates.Count > 1)
        {
            _painter.WriteAbove(_context.Out, $"{string.Join("  ", candidates)}\n");
        }
    }

    // If the history file fails, warn once and stop using it.
    private void UseHistory(Action<HistoryFile> use)
    {
        try
        {
            if (_history is not null)
            {
                use(_history);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            _history = null;
            _context.Error.WriteLine($"warning: cannot save the command history: {e.Message}");
        }
    }
}
