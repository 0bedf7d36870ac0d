using Quorate.Mvcc;
using Quorate.Storage;

namespace Quorate.Server.Services;

/// <summary>
/// Reads the stored values that a command needs before it is proposed, so that it can be rejected if one is unreadable.
/// After the commit it would be too late: an entry that cannot be applied blocks all later entries.
/// Prefetching also keeps the disk reads out of this member's apply loop.
/// </summary>
internal static class ApplyPrefetch
{
    /// <summary>Returns the error if the command needs a value that cannot be read, and otherwise null.</summary>
    public static ValueTask<Failure?> RunAsync(
        ReadPipeline reads, Command command, ApplyInputs inputs, CallOptions options)
    {
        // Skip the prefetch if reads.Open fails because the caller is unauthorized or the member is not serving.
        // WriteAdmission returns those errors to the client afterwards.
        if (!reads.Open(Privilege.Run(command), options.Caller).TryGet(out var view, out _))
        {
            return default;
        }

        return ReadAsync(reads.Values, inputs, view, options);
    }

    private static async ValueTask<Failure?> ReadAsync(
        ValueReads values, ApplyInputs inputs, ReadView view, CallOptions options)
    {
        using (view)
        {
            if (!ValueReads.MayBeCold(view))
            {
                return null;
            }

            var outcome = await values.RunAsync(inputs.AreCold(view), (inputs, view), Read, options);
            return outcome.Rejected;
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
            // The failed read may have marked the damaged value as lost, so a second attempt can succeed. An equality
            // compare on a lost value uses the stored checksum instead of reading the value.
            state.Inputs.Read(state.View);
        }

        return true;
    }
}
