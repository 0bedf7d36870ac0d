namespace Quorate.Cli.Serve;

/// <summary>
/// Makes the runtime run socket completions on the I/O thread, without a hop through the thread pool. All our readers
/// do only brief work; see docs/adr/0006-socket-completions-inline.md.
/// </summary>
internal static class InlineSockets
{
    /// <summary>
    /// Call this before creating a socket, since the runtime reads the variables once. User settings win.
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
