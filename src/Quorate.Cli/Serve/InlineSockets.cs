namespace Quorate.Cli.Serve;

/// <summary>
/// Makes the runtime run socket completions on the I/O thread instead of the thread pool. This is safe because our code
/// does only brief work after a socket read; see docs/adr/0006-socket-completions-inline.md.
/// </summary>
internal static class InlineSockets
{
    /// <summary>
    /// Sets the environment variables for inline socket completions, unless the user has set them. Call this before
    /// creating any socket, because the runtime reads them only once.
    /// </summary>
    public static void Prefer()
    {
        SetUnlessSet("DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS", 1);

        // Use one I/O thread per two cores. That is enough because the thread pool does most of the work, and it lets
        // each thread handle more sockets per wakeup.
        SetUnlessSet("DOTNET_SYSTEM_NET_SOCKETS_THREAD_COUNT", (Environment.ProcessorCount + 1) / 2);
    }

    private static void SetUnlessSet(string variable, int value) =>
        Environment.SetEnvironmentVariable(variable, Environment.GetEnvironmentVariable(variable) ?? $"{value}");
}
