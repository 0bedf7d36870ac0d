using System.Runtime.InteropServices;

namespace Quorate.Storage;

/// <summary>The limit on the open files of this process. Windows has none.</summary>
internal static partial class DescriptorLimit
{
    // macOS reports an unlimited hard limit, but may reject a soft limit above OPEN_MAX.
    private const uint MacMax = 10_240;

    /// <summary>The soft limit; null if there is none or it is unknown.</summary>
    public static int? Current => TryGet(out var limits) ? (int)Math.Min(limits.Soft, int.MaxValue) : null;

    // The value of RLIMIT_NOFILE on this operating system.
    private static int Resource => OperatingSystem.IsLinux() ? 7 : 8;

    /// <summary>Raises the soft limit to the hard limit. CoreCLR does so itself, but Native AOT does not.</summary>
    public static void Raise()
    {
        if (TryGet(out var limits))
        {
            var wanted = OperatingSystem.IsMacOS() ? Math.Min(limits.Hard, MacMax) : limits.Hard;
            if (wanted > limits.Soft)
            {
                _ = SetLimit(Resource, limits with { Soft = wanted });
            }
        }
    }

    private static bool TryGet(out Limits limits)
    {
        limits = default;
        return (OperatingSystem.IsLinux() || OperatingSystem.IsMacOS()) && Environment.Is64BitProcess
            && GetLimit(Resource, out limits) == 0;
    }

    [LibraryImport("libc", EntryPoint = "getrlimit")]
    private static partial int GetLimit(int resource, out Limits limits);

    [LibraryImport("libc", EntryPoint = "setrlimit")]
    private static partial int SetLimit(int resource, in Limits limits);

    private readonly record struct Limits(ulong Soft, ulong Hard);
}
