using System.Net.Security;
using System.Reflection;
using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace Quorate.Server;

/// <summary>
/// Makes OpenSSL free a connection's two record buffers while they are empty. They are most of the native memory of an
/// idle connection, and .NET has no setting for this.
/// </summary>
internal static unsafe class OpenSslBuffers
{
    // SSL_set_mode(ssl, SSL_MODE_RELEASE_BUFFERS) is a macro for SSL_ctrl with these arguments.
    private const int SetMode = 33;
    private const int ReleaseBuffers = 0x10;

    // A test fails if a new runtime renames this field or its type.
    private static readonly FieldInfo? Context =
        typeof(SslStream).GetField("_securityContext", BindingFlags.Instance | BindingFlags.NonPublic);

    private static readonly nint Control = FindControl();

    /// <summary>Sets the mode on a stream that no other thread uses. False without OpenSSL 3.</summary>
    public static bool TryReleaseWhenEmpty(SslStream stream)
    {
        if (Control == 0 || Context?.GetValue(stream) is not SafeHandle { IsInvalid: false, IsClosed: false } ssl
            || ssl.GetType().Name != "SafeSslHandle")
        {
            return false;
        }

        var control = (delegate* unmanaged<nint, int, nint, nint, nint>)Control;
        var mode = control(ssl.DangerousGetHandle(), SetMode, ReleaseBuffers, 0);
        GC.KeepAlive(ssl);
        return (mode & ReleaseBuffers) != 0;
    }

    // The function must come from the library that .NET has loaded, so the major version has to match.
    private static nint FindControl() =>
        OperatingSystem.IsLinux() && SafeEvpPKeyHandle.OpenSslVersion >> 28 == 3
        && NativeLibrary.TryLoad("libssl.so.3", out var library)
        && NativeLibrary.TryGetExport(library, "SSL_ctrl", out var control)
            ? control
            : 0;
}
