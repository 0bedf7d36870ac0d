using System.Text;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Dumps.Directories;

/// <summary>Applies the exclusions of keys to the files that those keys stand for.</summary>
/// <param name="Rules">The exclusions.</param>
/// <param name="Prefix">The prefix of the keys.</param>
/// <param name="Stripped">The start of a file's name that its key does not have.</param>
internal sealed record FileSelection(Mvcc.EditRules Rules, byte[] Prefix, byte[] Stripped)
{
    /// <summary>A link to a folder can be excluded either by its own key or as a folder.</summary>
    public bool Includes(string name, FileSystemInfo entry) => entry switch
    {
        DirectoryInfo { LinkTarget: null } => IncludesFolder(name),
        DirectoryInfo => IncludesFolder(name) && IncludesFile(name),
        _ => IncludesFile(name),
    };

    private bool IncludesFile(string name) => KeyOf(name) is not { } key || Rules.Selects(key);

    // Whether any file in a folder can be included.
    private bool IncludesFolder(string name)
    {
        if (KeyOf($"{name}/") is not { } key)
        {
            return true;
        }

        var keys = KeyRange.Prefix(key);
        return Rules.Select(new Mvcc.KeySpan(keys.Key.Memory, keys.End.Memory)).Any();
    }

    private byte[]? KeyOf(string name)
    {
        var bytes = Encoding.UTF8.GetBytes(name);
        return bytes.AsSpan().StartsWith(Stripped) ? [.. Prefix, .. bytes.AsSpan(Stripped.Length)] : null;
    }
}
