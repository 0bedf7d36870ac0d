using System.Text.Json;
using Quorate.Cli.Platform;
using Quorate.Cli.Text;

namespace Quorate.Cli.Errors;

/// <summary>
/// Prints warnings to standard error. With <c>--json</c> that holds one object, so they wait for an error or for the
/// end of the command.
/// </summary>
internal static class CommandWarnings
{
    public static void Warn(this CliContext context, string warning)
    {
        if (context.ErrorsAreJson)
        {
            context.PendingWarnings.Enqueue(warning);
        }
        else
        {
            context.Error.WriteLine($"warning: {TerminalText.Escape(warning)}");
        }
    }

    /// <summary>Like <see cref="Warn"/>, for a command that runs until it is stopped.</summary>
    public static void WarnNow(this CliContext context, string warning)
    {
        context.Warn(warning);
        context.FlushWarnings();
    }

    /// <summary>Prints the pending warnings, if there are any, as an object of their own.</summary>
    public static void FlushWarnings(this CliContext context)
    {
        if (!context.PendingWarnings.IsEmpty)
        {
            context.Error.WriteLine(CommandError.FormatObject(context.WriteWarnings));
        }
    }

    /// <summary>Moves the pending warnings, if there are any, to a field of an object.</summary>
    public static void WriteWarnings(this CliContext context, Utf8JsonWriter json)
    {
        if (context.PendingWarnings.IsEmpty)
        {
            return;
        }

        json.WriteStartArray("warnings");
        while (context.PendingWarnings.TryDequeue(out var warning))
        {
            json.WriteStringValue(warning);
        }

        json.WriteEndArray();
    }
}
