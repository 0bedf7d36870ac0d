using Quorate.Client;

namespace Quorate.Cli.Errors;

/// <summary>A command has failed. The message is shown to the user.</summary>
/// <param name="message">The complete message, including the next step.</param>
/// <param name="cause">The client error that it rewords, which supplies the exit code and the JSON fields.</param>
internal sealed class CommandException(string message, QuorateException? cause = null) : Exception(message, cause)
{
    /// <summary>The machine-readable error code, from the same set as in the HTTP API.</summary>
    public string Code { get; init; } = "precondition_failed";

    /// <summary>The reason that distinguishes errors with the same code, as in the HTTP API.</summary>
    public string? Refusal { get; init; }

    public int ExitCode { get; init; } = cause?.ExitCode ?? ExitCodes.Error;

    /// <summary>Returns the same error with more text after its message.</summary>
    public CommandException With(string more) => new(Message + more, InnerException as QuorateException)
    {
        Code = Code,
        Refusal = Refusal,
        ExitCode = ExitCode,
    };

    /// <summary>A usage error that was detected after the command line was parsed.</summary>
    public static CommandException Usage(string message) => new(message)
    {
        Code = "invalid_argument",
        ExitCode = ExitCodes.Usage,
    };
}
