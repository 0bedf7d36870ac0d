namespace Quorate.TestKit;

/// <summary>A new temporary directory, which converts to its path. Disposing it deletes it with its content.</summary>
public sealed class TempFolder(string prefix = "quorate-test-") : IDisposable
{
    public string Path { get; } = Directory.CreateTempSubdirectory(prefix).FullName;

    public static implicit operator string(TempFolder folder) => folder.Path;

    public override string ToString() => Path;

    public void Dispose() => Directory.Delete(Path, recursive: true);
}
