namespace Quorate.TestKit;

/// <summary>A new temporary directory, which converts to its path. Disposing it deletes it with its content.</summary>
public sealed class TempFolder(string prefix = "quorate-test-") : IDisposable
{
    private readonly string _path = Directory.CreateTempSubdirectory(prefix).FullName;

    public static implicit operator string(TempFolder folder) => folder._path;

    public override string ToString() => _path;

    public void Dispose() => Directory.Delete(_path, recursive: true);
}
