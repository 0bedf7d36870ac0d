using Quorate.Storage;

namespace Quorate.Node.Tests.Members;

/// <summary>Simulates bit rot in files.</summary>
internal static class Rot
{
    /// <summary>The files with this suffix in a folder of the data directory, sorted by name.</summary>
    public static string[] FilesOf(TestNode node, string folder, string extension) =>
        [.. node.Files.List($"{TestNode.Path}/{folder}")
            .Where(name => name.EndsWith(extension, StringComparison.Ordinal))
            .Select(name => Path.Join(TestNode.Path, folder, name))];

    /// <summary>Flips a byte in the middle of a file.</summary>
    public static void FlipMiddle(IFileSystem files, string path)
    {
        using var file = files.Open(path, writable: true);
        Flip(file, file.Length / 2);
    }

    /// <summary>Flips the first byte of the first occurrence of a text. Returns false if there is none.</summary>
    public static bool FlipFirst(IFileSystem files, string path, ReadOnlySpan<byte> text)
    {
        using var file = files.Open(path, writable: true);
        var content = new byte[file.Length];
        file.Read(0, content);
        var at = content.AsSpan().IndexOf(text);
        if (at >= 0)
        {
            Flip(file, at);
        }

        return at >= 0;
    }

    /// <summary>Flips the first byte of every occurrence of a text. Returns false if there is none.</summary>
    public static bool FlipText(IFileSystem files, string path, ReadOnlySpan<byte> text)
    {
        using var file = files.Open(path, writable: true);
        var content = new byte[file.Length];
        file.Read(0, content);
        var found = false;
        for (var at = content.AsSpan().IndexOf(text); at >= 0; at = content.AsSpan().IndexOf(text))
        {
            Flip(file, at);
            content[at] = 0;
            found = true;
        }

        return found;
    }

    private static void Flip(IFile file, long offset)
    {
        var one = new byte[1];
        file.Read(offset, one);
        one[0] ^= 1;
        file.Write(offset, one);
    }
}
