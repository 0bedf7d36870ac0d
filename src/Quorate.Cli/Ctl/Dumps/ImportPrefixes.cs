using Quorate.Cli.Text;
using Quorate.Server.Services;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>Checks whether <c>--prefix</c> or <c>--strip-prefix</c> lacks a slash that changes the keys.</summary>
internal static class ImportPrefixes
{
    /// <summary>Adds the warnings that a copy would get to the reader. Returns whether a slash is missing.</summary>
    public static bool Check(PairReader reader, ImportSource source, byte[] prefix, byte[]? stripped)
    {
        if (source.JoinsPrefix)
        {
            return true;
        }

        var warnings = stripped is null ? [] : FolderPrefix.CheckCopy(
            stripped, prefix, source.Keys.Select(one => FolderPrefix.Rename(one.Key, prefix, stripped)));
        warnings.ForEach(warning => reader.Warn(source.Keys[0].Line, TerminalText.Escape(warning)));
        return warnings.Count > 0;
    }
}
