using System.Globalization;
using Quorate.Mvcc;

namespace Quorate.Server.Services;

/// <summary>The ids that make a retried put, delete or transaction apply once; see docs/format/write-ids.md.</summary>
internal static class WriteIds
{
    /// <summary>The gRPC metadata that carries the id.</summary>
    public const string Header = "quorate-write-id";

    private const int Parts = 3;
    private const int Digits = 16;
    private const long NotAvailableYet = -1;

    public static Failure Invalid { get; } = Failure.Invalid(
        $"{Header} must be a slot, a sequence number and a floor, each as 16 hexadecimal digits and greater than 0");

    /// <summary>
    /// Returns this member's applied log index, or -1 if write ids are not available yet. A client includes the index
    /// in each new write id, as a lower bound ("floor") on where that write can be in the log.
    /// </summary>
    public static long FloorAt(ReadPipeline reads, Caller caller)
    {
        using var view = reads.Open(Privilege.AnyUser, caller).TryGet(out var opened, out _) ? opened : null;
        return view?.Root.FeatureLevel >= WriteSlots.FirstLevel ? (long)view.Applied.Index : NotAvailableYet;
    }

    /// <summary>The command header for an id, or null if the id is invalid.</summary>
    public static CommandHead? HeadOf(string id)
    {
        if (id.Length != Parts * Digits)
        {
            return null;
        }

        // A client uses one slot per concurrent write, and raises the sequence for each new write in it. The floor is a
        // log index from before the first attempt, by which apply detects that it may have forgotten the write.
        var slot = Part(id, 0);
        var sequence = Part(id, 1);
        var floor = Part(id, 2);
        if (slot == 0 || sequence == 0 || floor == 0)
        {
            return null;
        }

        return new CommandHead(Session: slot, Request: sequence) { Floor = floor };
    }

    private static ulong Part(string id, int at) =>
        ulong.TryParse(id.AsSpan(at * Digits, Digits), NumberStyles.AllowHexSpecifier, null, out var part) ? part : 0;
}
