using Quorate.Testing;

namespace Quorate.TestKit;

/// <summary>Disposing it throws if a node that was started with its options has had a fatal error.</summary>
public sealed class FatalErrorCheck : IDisposable
{
    private readonly TestLog _log = new();

    public TestClusterOptions Options => new() { LoggerFactory = _log };

    public void Dispose() => Crashes.ThrowIfFatal(_log);
}
