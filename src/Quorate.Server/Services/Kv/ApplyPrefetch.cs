using Quorate.Mvcc;
using Quorate.Storage;

namespace Quorate.Server.Services;

/// <summary>
/// Reads the stored values that a command needs before it is proposed. Once committed, an entry that needs a lost value
/// cannot be rejected, so it would block all later entries. Prefetching also keeps the disk reads out of this member's
/// apply loop.
/// </summary>
internal static class ApplyPrefetch
{
    /// <summary>Returns the error if the command needs a value that cannot be read, and otherwise null.</summary>
    public static ValueTask<Failure?> RunAsync(ReadPipeline reads, Command command, CallOptions options)
    {
        // Errors from Open are ignored: Proposer reports an unauthorized caller or a member that is not serving.
        var inputs = new ApplyInputs(command);
        return inputs.IsEmpty || !reads.Open(Privilege.Run(command), options.Caller).TryGet(out var view, out _)
            ? default
            : ReadAsync(reads.Values, inputs, view, options);
    }

    private static async ValueTask<Failure?> ReadAsync(
        ValueReads values, ApplyInputs inputs, ReadView view, CallOptions options)
    {
        using (view)
        {
            return ValueReads.MayBeCold(view)
                ? (await values.RunAsync(inputs.AreCold(view), (inputs, view), Read, options)).Refused
                : null;
        }
    }

    private static Outcome<bool> Read((ApplyInputs Inputs, ReadView View) state)
    {
        try
        {
            state.Inputs.Read(state.View);
        }
        catch (DamageException)
        {
            // Try once more. If the value is now known to be lost, an equality compare uses its checksum instead.
            state.Inputs.Read(state.View);
        }

        return true;
    }
}
