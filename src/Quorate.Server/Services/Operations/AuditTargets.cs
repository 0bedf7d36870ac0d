using Quorate.Mvcc;

namespace Quorate.Server.Services;

/// <summary>Formats <see cref="AuditEvent.Target"/> for all APIs. It never includes a value.</summary>
internal static class AuditTargets
{
    public static string Of(KeySpan keys) => AuditKeys.Of(keys.Key, keys.RangeEnd);

    /// <summary>The revision of a compaction, or the keys of another command.</summary>
    public static string? Of(Command command) => command is CompactCommand { Revision: { } revision }
        ? $"revision {revision}"
        : AuditKeys.Join(KeyNeed.Of(command).Select(static need => Of(need.Keys)));

    /// <summary>Formats a revert, copy or move with the keys that it affects.</summary>
    public static string Of(KeyEdit edit)
    {
        var keys = string.Join(" to ", edit.Reads.Select(Of));
        return edit switch
        {
            KeyEdit.Undo undo => $"revision {undo.Revision}{(undo.Keys is null ? "" : ", ")}{keys}",
            KeyEdit.Revert { To.Revision: { } revision } => $"to revision {revision}, {keys}",
            KeyEdit.Revert { To.UnixMs: { } ms } => $"to Unix time {ms} ms, {keys}",
            KeyEdit.Revert revert => $"to {revert.To.AgoMs ?? 0} ms ago, {keys}",
            _ => $"{edit.Label} {keys}",
        };
    }

    /// <summary>A member, by the name or hexadecimal id in the request, and its new peer URLs.</summary>
    public static string OfMember(string member, params IEnumerable<string> urls) => string.Join(
        ", ", new[] { member is "" ? "" : $"member {member}", string.Join(',', urls) }.Where(part => part is not ""));
}
