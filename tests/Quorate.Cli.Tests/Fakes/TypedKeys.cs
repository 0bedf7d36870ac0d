namespace Quorate.Cli.Tests.Fakes;

/// <summary>Simulates typing a text and then closing the terminal.</summary>
/// <param name="text">The keystrokes. A control character is Enter, Tab or Ctrl+letter; <c>^</c> is Up Arrow.</param>
internal sealed class TypedKeys(string text)
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);
    private int _next;

    /// <summary>What to wait for before sending Ctrl-C.</summary>
    public Task BeforeInterrupt { get; init; } = Task.CompletedTask;

    public ConsoleKeyInfo Read()
    {
        if (_next == text.Length)
        {
            throw new InvalidOperationException("The terminal is gone.");
        }

        var key = text[_next++] switch
        {
            '\n' => KeyOf(ConsoleKey.Enter),
            '\t' => KeyOf(ConsoleKey.Tab),
            '^' => KeyOf(ConsoleKey.UpArrow),
            < ' ' and var control => KeyOf(ConsoleKey.A + control - 1, control: true),
            var c => new ConsoleKeyInfo(c, ConsoleKey.NoName, shift: false, alt: false, control: false),
        };
        if (key is { Key: ConsoleKey.C, Modifiers: ConsoleModifiers.Control } && !BeforeInterrupt.Wait(Limit))
        {
            throw new TimeoutException("What was waited for before Ctrl-C did not come.");
        }

        return key;
    }

    private static ConsoleKeyInfo KeyOf(ConsoleKey key, bool control = false) =>
        new('\0', key, shift: false, alt: false, control);
}
