using System.Runtime.InteropServices;

namespace Quorate.Storage;

/// <summary>Creates hard links, for which .NET has no API.</summary>
internal static partial class HardLink
{
    /// <summary>Returns false if the link cannot be created, and always on systems other than Linux.</summary>
    public static bool TryCreate(string existing, string link) =>
        OperatingSystem.IsLinux() && Link(existing, link) == 0;

    [LibraryImport("libc", EntryPoint = "link", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Link(string existing, string link);
}
