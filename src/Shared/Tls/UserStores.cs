using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Shared;

/// <summary>
/// On Linux, every <see cref="X509Chain"/> reads certificate stores in the user's home directory, and throws if HOME
/// is not set and the user has no passwd entry, as in a container with an arbitrary user id.
/// </summary>
internal static class UserStores
{
    private static readonly Lazy<bool> IsRedirected = new(Redirect);

    /// <summary>
    /// If the user has no home directory, makes .NET treat the user's certificate stores as empty instead of throwing.
    /// Call this before building a certificate chain.
    /// </summary>
    public static void Prepare() => _ = IsRedirected.Value;

    // Points HOME at a nonexistent directory while a certificate store is opened. .NET looks up the location of the
    // stores only once per process, so HOME can be restored afterwards.
    private static bool Redirect()
    {
        var home = Environment.GetEnvironmentVariable("HOME");
        if (!OperatingSystem.IsLinux() || !string.IsNullOrEmpty(home)
            || Environment.GetFolderPath(Environment.SpecialFolder.UserProfile) is not ("" or "/"))
        {
            return false;
        }

        Environment.SetEnvironmentVariable("HOME", "/nonexistent");
        try
        {
            using var store = new X509Store(StoreName.My, StoreLocation.CurrentUser, OpenFlags.ReadOnly);
            return true;
        }
        catch (CryptographicException)
        {
            return false;
        }
        finally
        {
            Environment.SetEnvironmentVariable("HOME", home);
        }
    }
}
