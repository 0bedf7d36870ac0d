using Quorate.Mvcc;
using Quorate.Node;

namespace Quorate.Server.Services;

/// <summary>
/// Keeps a revert in parts from destroying its own source. The store discards even pinned history when a write needs
/// the space, so the restored keys must fit beside that history.
/// </summary>
internal static class EditSpace
{
    /// <summary>Returns an error unless the store can grow this much without having to discard history.</summary>
    public static Failure? Check(MemberStatus status, EditGrowth growth, Revision needed)
    {
        var freeMemory = -(status.Memory is { } memory
            ? ResourceUse.OfMemory(memory.UsedBytes, memory.AlarmBytes).Need
            : (long?)null);
        (string Resource, long Needed, long? Free, string Remedy)[] limits =
        [
            ("quota", growth.Bytes, status.QuotaBytes - status.StateBytes, "raise --quota-backend-bytes"),
            ("memory", growth.MemoryBytes, freeMemory, "raise the members' memory limit"),
            ("disk space", growth.Bytes, status.Disk?.HeadroomBytes, "free some disk space"),
        ];
        if (Array.Find(limits, static limit => limit.Needed > limit.Free) is not { Free: { } free } exceeded)
        {
            return null;
        }

        return new Failure(
            FailureCode.PreconditionFailed,
            $"the restored keys need {(exceeded.Needed >> 20) + 1} MiB of {exceeded.Resource} beside their "
            + $"history, but only {Math.Max(0, free) >> 20} MiB are free; {exceeded.Remedy}, and run the command "
            + $"again. Do not compact beyond revision {needed}, because that discards the keys");
    }
}
