using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Microsoft.Extensions.Logging;
using Quorate.Cli.Errors;
using Quorate.Cli.Platform;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Storage;

namespace Quorate.Cli.Serve.Logging;

/// <summary>The details that the log adds to an unexpected fatal error, so that an operator can report it.</summary>
internal static class CrashReport
{
    /// <summary>The version, commit, runtime and platform of this executable.</summary>
    public static string Build =>
        $"{CliVersion.Line}, {RuntimeInformation.FrameworkDescription}, {RuntimeInformation.RuntimeIdentifier}, "
        + (RuntimeFeature.IsDynamicCodeCompiled ? "JIT" : "Native AOT");

    /// <summary>Whether the cause is in the node's settings, files or network, so that its message is enough.</summary>
    public static bool IsExpected(Exception fault) => fault switch
    {
        NodeFailedException { InnerException: { } cause } => IsExpected(cause),
        _ => fault is CommandException or MemberStartException or UnknownCommandException or StorageException
            or IOException or SocketException or UnauthorizedAccessException,
    };

    /// <summary>Whether a log entry gets these details.</summary>
    public static bool IsDue(LogLevel level, Exception fault) => level == LogLevel.Critical && !IsExpected(fault);

    /// <summary>
    /// Returns the types and stack traces of an exception and its causes. It omits their messages, because a library's
    /// message may quote a value or a credential.
    /// </summary>
    public static string StackOf(Exception fault)
    {
        var stack = $"{fault.GetType()}{Environment.NewLine}{fault.StackTrace}".TrimEnd();
        return fault.InnerException is { } cause ? $"{stack}{Environment.NewLine}Caused by {StackOf(cause)}" : stack;
    }
}
