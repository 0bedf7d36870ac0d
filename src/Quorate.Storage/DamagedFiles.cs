namespace Quorate.Storage;

/// <summary>
/// Keeps damaged files for inspection, by appending <c>.damaged</c> to their names. It keeps the two whose names sort
/// last, and deletes the other damaged files.
/// </summary>
internal sealed class DamagedFiles(IFileSystem files, string directory)
{
    private const string Extension = ".damaged";
    private const int Kept = 2;

    /// <summary>Whether a file name has the <c>.damaged</c> suffix.</summary>
    public static bool IsDamagedName(string name) => name.EndsWith(Extension, StringComparison.Ordinal);

    /// <summary>Renames a damaged file and returns its path. If the rename fails, the file stays in place.</summary>
    public string SetAside(string name)
    {
        var path = Path.Join(directory, name);
        try
        {
            files.Rename(path, path + Extension);
            var aside = files.List(directory).Where(IsDamagedName).ToArray();
            Array.ForEach(aside[..Math.Max(0, aside.Length - Kept)], old => files.Delete(Path.Join(directory, old)));
            return path + Extension;
        }
        catch (StorageException)
        {
            // The damaged file can safely stay in place. Nothing reads it until the next startup, which detects the
            // damage again.
            return path;
        }
    }
}
