namespace Quorate.Cli.Terminal;

/// <summary>Reads key presses on a dedicated thread, because the read blocks and cannot be cancelled.</summary>
internal static class KeyReader
{
    /// <summary>Starts the thread.</summary>
    /// <param name="read">The next key; throws <see cref="InvalidOperationException"/> without a terminal.</param>
    /// <param name="press">Called for each key.</param>
    /// <param name="end">Called when the terminal is no longer available.</param>
    public static void Start(Func<ConsoleKeyInfo> read, Action<ConsoleKeyInfo> press, Action end) =>
        new Thread(() => Run(read, press, end)) { IsBackground = true, Name = "keys" }.Start();

    private static void Run(Func<ConsoleKeyInfo> read, Action<ConsoleKeyInfo> press, Action end)
    {
        try
        {
            while (true)
            {
                press(read());
            }
        }
        catch (InvalidOperationException)
        {
            end();
        }
    }
}
