using System.CommandLine;
using Quorate.Cli.Errors;
using Quorate.Cli.Platform;

namespace Quorate.Cli.Ctl.Keys;

/// <summary><c>quorate put KEY VALUE</c></summary>
internal static class PutCommand
{
    public const string Name = "put";

    // No cluster's request limit (by default 1.5 MiB) can be higher.
    private const int RequestBytesMax = 64 << 20;
    private const int ChunkBytes = 64 << 10;

    // The most that is read from standard input. Reading and sending a value takes up to three times its size.
    private static readonly int ValueBytesMax = CommandMemory.Limit(RequestBytesMax, share: 3);

    public static Command Create(CliContext context)
    {
        var (writes, options) = (new WriteOptions(), new ClientOptions(context));
        var arguments = new PutArguments(writes);
        var command = new Command(Name, "Set the value of a key.");
        arguments.AddTo(command);
        options.AddTo(command, printsKeys: true);
        ClientCommand.SetBody(command, options, context, async (parsed, call, cancellationToken) =>
        {
            // Do not read from a terminal: to a user who forgot the value, the command would seem to hang.
            var input = writes.WantsInput(parsed) && !context.IsInteractive
                ? await ReadAsync(context.RawIn, cancellationToken)
                : [];
            call.NewPrinter().Print(await arguments.Read(parsed, input).RunAsync(call, cancellationToken));
            return ExitCodes.Ok;
        });
        return command;
    }

    // Collects chunks, because a buffer that doubles needs several times the size of the input.
    private static async Task<byte[]> ReadAsync(Stream input, CancellationToken cancellationToken)
    {
        List<byte[]> chunks = [];
        var length = 0;
        while (length == chunks.Count * ChunkBytes)
        {
            chunks.Add(new byte[ChunkBytes]);
            length += await input.ReadAtLeastAsync(
                chunks[^1], ChunkBytes, throwOnEndOfStream: false, cancellationToken);
            if (length > ValueBytesMax)
            {
                throw TooLarge();
            }
        }

        var value = new byte[length];
        foreach (var (index, chunk) in chunks.Index())
        {
            var rest = value.AsSpan(index * ChunkBytes);
            chunk.AsSpan(0, Math.Min(ChunkBytes, rest.Length)).CopyTo(rest);
        }

        return value;
    }

    private static CommandException TooLarge()
    {
        var message = "the value on standard input is too large; the limit is 1.5 MiB by default, and the server's "
            + "--max-request-bytes can raise it to 64 MiB";
        if (ValueBytesMax < RequestBytesMax)
        {
            message += $". Above {ValueBytesMax >> 20} MiB, this command also needs more memory";
        }

        return new CommandException(message) { Code = "too_large" };
    }
}
