using System.Text;
using Quorate.Mvcc;
using Quorate.Node;

namespace Quorate.Server.Services;

/// <summary>Validates history calls and edits, and builds their errors and warnings.</summary>
internal static class HistoryFailures
{
    public const string KeysChanged = "keys_changed", KeyExists = "key_exists", NoSource = "no_source";

    private const int ShownBytesMax = 200;

    // Advice on keeping more history. It suggests no specific retention period, because a user whose current period is
    // longer would lose history by following the suggestion.
    private const string KeepMore =
        "`quorate policy list` shows which prefixes keep history longer, and `quorate policy set` can add one";

    private static readonly Failure InvalidPoint =
        Failure.Invalid("a revision must be at least 1, and a time or an age must not be negative");

    /// <summary>The error when the keys changed between planning and committing an edit, on every attempt.</summary>
    public static Failure KeepsChanging { get; } =
        Conflict("another client keeps changing the keys", "try again, or find that client with `quorate history`")
            with
        { IsSafeToRetry = true };

    public static Failure? Validate(KeySpan keys)
    {
        if (keys.Key.IsEmpty)
        {
            return Failure.Invalid("the key must not be empty");
        }

        if (!keys.Contains(keys.Key.Span))
        {
            return Failure.Invalid("the end of the range must come after its start");
        }

        return null;
    }

    public static Failure? Validate(HistoryQuery query)
    {
        if (query.Limit < 0 || query.LimitPerRevision < 0)
        {
            return Failure.Invalid("a limit must not be negative");
        }

        if (query.From?.IsValid == false || !query.To.IsValid)
        {
            return InvalidPoint;
        }

        return Validate(query.Keys);
    }

    public static Failure? Validate(KeyEdit edit) => edit switch
    {
        KeyEdit.Revert { To.IsValid: false } or KeyEdit.Undo { Revision: <= 0 } => InvalidPoint,
        KeyEdit.Copy { Source.IsEmpty: true } or KeyEdit.Copy { Destination.IsEmpty: true } =>
            Failure.Invalid("the source and the destination must not be empty"),
        KeyEdit.Copy { Overlaps: true } copy => Failure.Invalid(copy.IsPrefix
            ? "the source and the destination overlap: neither prefix may begin with the other"
            : "the source and the destination are the same key"),
        // Pruning deletes the keys under the destination that the source lacks.
        KeyEdit.Copy { Prunes: true } and not KeyEdit.Copy { IsPrefix: true, Overwrites: true } =>
            Failure.Invalid("prune needs prefix and overwrite"),

        // A copy reads two ranges, which are validated above. The rules (keys to exclude or select) must lie in the
        // ranges that the edit reads; without any, in the whole store.
        _ => (edit.Reads is [var keys] ? Validate(keys) : null)
            ?? Validate(edit.Rules, edit.Reads is [] ? [KeyEdit.AllKeys] : edit.Reads),
    };

    public static Failure? Validate(IReadOnlyList<PlannedKey> keys)
    {
        if (keys.Count > EditPlan.KeysMax)
        {
            return Failure.Invalid($"at most {EditPlan.KeysMax} keys can be classified at once");
        }

        if (keys.Any(static one => one.Key.IsEmpty))
        {
            return Failure.Invalid("the key must not be empty");
        }

        return null;
    }

    public static (string Code, string Message) Describe(EditWarning warning) => warning.Kind switch
    {
        EditWarningKind.PartialRevision => (
            "partial_revision",
            $"revision {warning.Revision} is undone only in part: it also changed {Quote(warning.Key)}"),
        EditWarningKind.SharedLease => (
            "shared_lease",
            $"{Quote(warning.Key)} gets the lease of its source, which then only users who may write it can renew"),
        EditWarningKind.SharedTime => (
            "ambiguous_time", $"several revisions have that time; revision {warning.Revision} is the last of them"),
        // The remaining kind is WrongClock.
        _ => (
            "ambiguous_time",
            $"the cluster's clock was set back, so check that revision {warning.Revision} is the one that you mean"),
    };

    public static string Quote(ReadOnlySpan<byte> key) => $"\"{Show(key)}\"";

    /// <summary>Formats a time so that it can be passed back as a point.</summary>
    public static string FormatTime(long unixMs) =>
        Client.HistoryPoint.AtTime(DateTimeOffset.FromUnixTimeMilliseconds(unixMs)).ToString();

    public static Failure Of(HistoryFault fault, Revision current) => fault.Error switch
    {
        HistoryError.Future => Failures.Of(ReadError.FutureRevision, fault.Revision, oldest: default, current)!,
        HistoryError.FutureTime => new(
            FailureCode.FutureRevision,
            $"that time is in the future: the cluster's clock shows {FormatTime(fault.NowMs)}; check the time zone"),
        HistoryError.ClockBehind => new(
            FailureCode.PreconditionFailed,
            $"the cluster's clock shows {FormatTime(fault.NowMs)}, which is before its last change, so an age would "
            + "select the wrong state; choose a revision from `quorate history`"),
        HistoryError.NotKept => new(
            FailureCode.Compacted,
            $"revision {fault.Revision} has been compacted or purged; these keys are kept from revision "
            + $"{fault.Oldest} on, so choose that or a later one; {KeepMore}"),
        HistoryError.TimeNotKept => new(
            FailureCode.Compacted,
            "the state at that time has been compacted or purged, or was written before times were recorded; these "
            + $"keys are kept from revision {fault.Oldest} on, so choose a revision or a time from `quorate history`; "
            + KeepMore),
        HistoryError.NotAllKept => NotAllKept(fault),
        HistoryError.HiddenKeys => AuthFailures.Denied with
        {
            Message = $"permission denied: the user's roles do not cover all keys of revision {fault.Revision}; name a "
                + "prefix to undo only the changes under it",
        },
        HistoryError.InvalidCursor =>
            Failure.Invalid("the cursor is not valid for this request; repeat the original request with it"),
        HistoryError.InvalidPreview =>
            Failure.Invalid("the preview is not valid for this request; send it with the arguments of its dry run"),
        HistoryError.ChangedSincePreview => Conflict(
            fault.Key is null
                ? "the keys or their leases changed after the preview"
                : $"the key {Quote(fault.Key)} changed after the preview, in revision {fault.Revision}",
            "preview the changes again"),
        HistoryError.Overwritten => Conflict(
            $"the key {Quote(fault.Key)} was changed again in revision {fault.Revision}",
            "if that did not already undo the change, revert the keys to an earlier point"),
        HistoryError.NoSource =>
            new(FailureCode.NotFound, $"no key matches the source {Quote(fault.Key)}") { Reason = NoSource },
        HistoryError.DestinationExists => Conflict(
            $"the key {Quote(fault.Key)} already exists", "choose another destination, or use the overwrite option",
            KeyExists),
        _ => TooLarge("use longer prefixes"),
    };

    /// <summary>The error for an edit that exceeds one commit. It names the command that works in parts.</summary>
    public static Failure TooLarge(KeyEdit edit, long resolvedRevision)
    {
        if (edit is KeyEdit.Delete or KeyEdit.Copy { Prunes: true } or { Cursor: not null })
        {
            return TooLarge("use longer prefixes");
        }

        // A command without the caller's selection would change more than was meant.
        var name = edit is KeyEdit.Copy copy ? (copy.IsMove ? "mv" : "cp") : "revert";
        var arguments = edit.Rules.Identify() is [] ? ArgumentsOf(edit, resolvedRevision) : null;
        var command = arguments is null
            ? $"`quorate {name}` with {TypedCommand.InPartsOption} and the same keys"
            : $"`{TypedCommand.InParts(name, arguments)}`";
        return TooLarge($"to work in parts, which is not atomic, run {command}");
    }

    private static Failure TooLarge(string next) => new(
        FailureCode.TooLarge,
        $"a revert, copy or delete is limited to {EditPlan.KeysMax} keys, a move to {EditPlan.KeysMax / 2}, and each "
        + $"to {EditPlan.BytesMax >> 20} MiB; nothing was written; {next}");

    // The arguments of the command for an edit; null if its keys cannot be typed.
    private static string[]? ArgumentsOf(KeyEdit edit, long revision) => edit switch
    {
        KeyEdit.Undo { Keys: null } => ["--revision", $"{revision}"],
        KeyEdit.Undo { Keys: { } keys } when ArgumentOf(keys) is { } scope => [scope, "--revision", $"{revision}"],
        KeyEdit.Revert revert when ArgumentOf(revert.Keys) is { } scope => [scope, "--to", $"{revision}"],
        KeyEdit.Copy { IsPrefix: true } copy
            when TextOf(copy.Source.Span) is { } source && TextOf(copy.Destination.Span) is { } destination =>
            copy.Overwrites ? [source, destination, "--prefix", "--overwrite"] : [source, destination, "--prefix"],
        _ => null,
    };

    private static string? ArgumentOf(KeySpan keys)
    {
        if (keys.Key.Span is [0] && KeyRange.IsFromKey(keys.RangeEnd.Span))
        {
            return "--all";
        }

        return keys.RangeEnd.Span.SequenceEqual(KeyRange.PrefixEnd(keys.Key.Span)) ? TextOf(keys.Key.Span) : null;
    }

    // Returns null for a key that cannot be shown exactly, or would be parsed as a flag.
    private static string? TextOf(ReadOnlySpan<byte> key)
    {
        var text = Show(key);
        return Encoding.UTF8.GetBytes(text).AsSpan().SequenceEqual(key) && !text.StartsWith('-') ? text : null;
    }

    // Validates the keys that an edit excludes or selects. One outside its scope has no effect and is probably a typo.
    private static Failure? Validate(EditRules rules, KeySpan[] scope)
    {
        if (rules.Listed.Length > EditPlan.KeysMax)
        {
            return Failure.Invalid($"at most {EditPlan.KeysMax} keys and prefixes can be excluded or selected");
        }

        if (rules.Listed.Any(static span => span.Key.IsEmpty))
        {
            return Failure.Invalid("an excluded or selected key must not be empty");
        }

        if (rules.FindStray(scope) is { } stray)
        {
            return Failure.Invalid($"{Quote(stray.Key.Span)} is outside the keys to edit; give the full key or prefix");
        }

        return null;
    }

    private static Failure NotAllKept(HistoryFault fault)
    {
        // The fault's key, if any, is a prefix whose history is kept.
        var prefix = Show(fault.Key);
        var revert = TypedCommand.Revert(TextOf(fault.Key) ?? "PREFIX", fault.Revision);
        var next = fault.Key is null
            ? $"if a policy keeps some of its keys, name their prefix; {KeepMore}"
            : $"its changes under \"{prefix}\" are kept: undo only those with `{revert}`";
        return new(
            FailureCode.Compacted,
            $"revision {fault.Revision} cannot be undone as a whole, because history is compacted or purged up to "
            + $"revision {fault.Oldest}; nothing was written; {next}")
        {
            KeptPrefix = fault.Key,
        };
    }

    private static Failure Conflict(string cause, string next, string reason = KeysChanged) =>
        new(FailureCode.Conflict, $"{cause}; nothing was written; {next}") { Reason = reason };

    // Formats a key for an error message. Another user may have chosen the key, so its control characters must not
    // reach a terminal.
    private static string Show(ReadOnlySpan<byte> key) =>
        string.Concat(Encoding.UTF8.GetString(key[..Math.Min(key.Length, ShownBytesMax)])
            .Select(static letter => char.IsControl(letter) ? $"\\x{(int)letter:x2}" : $"{letter}"))
        + (key.Length > ShownBytesMax ? "..." : "");
}
