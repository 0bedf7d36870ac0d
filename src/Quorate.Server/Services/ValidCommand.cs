using Quorate.Mvcc;

namespace Quorate.Server.Services;

/// <summary>A command that has passed validation. <see cref="WriteAdmission"/> accepts nothing else.</summary>
internal readonly struct ValidCommand
{
    private ValidCommand(Command command) => Command = command;

    public Command Command { get; }

    /// <summary>Validates a command by etcd's rules.</summary>
    public static Outcome<ValidCommand> Create(Command command, CommandBounds bounds) =>
        CommandValidator.Validate(command, bounds) switch
        {
            null => new ValidCommand(command),
            { Code: CommandFaultCode.TooLarge } when command is not CommitCommand => new Failure(
                FailureCode.TooLarge,
                $"the request is {CommandCodec.EncodedLength(command)} bytes, including keys and values, and the limit "
                + $"is {bounds.BytesMax}: split it, or raise --max-request-bytes"),
            var fault => Failures.Of(fault),
        };
}
