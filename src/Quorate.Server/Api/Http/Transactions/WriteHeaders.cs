using System.Globalization;
using System.Text;
using Microsoft.AspNetCore.Http;
using Quorate.Mvcc;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Http;

/// <summary>
/// The headers that any write may have: <c>Idempotency-Key</c>, and <c>If-Match</c> and <c>If-None-Match</c>
/// (RFC 9110, 13.1), for which the entity tag of a key is its mod revision.
/// </summary>
internal static class WriteHeaders
{
    /// <summary>Formats a key's mod revision as an HTTP entity tag.</summary>
    public static string TagOf(Revision modified) =>
        string.Create(CultureInfo.InvariantCulture, $"\"{modified.Value}\"");

    /// <summary>Applies the headers to a write. Returns an error message, or null on success.</summary>
    public static string? Read(IHeaderDictionary headers, ref Command command, ref CallOptions options) =>
        ReadId(headers, ref options)
        ?? (headers.IfMatch.Count + headers.IfNoneMatch.Count == 0 ? null : AddCondition(headers, ref command));

    /// <summary>Like <see cref="Read"/>, for <c>Idempotency-Key</c> only.</summary>
    public static string? ReadId(IHeaderDictionary headers, ref CallOptions options)
    {
        if (headers.TryGetValue("Idempotency-Key", out var keys))
        {
            if (keys is not [{ Length: > 0 } key])
            {
                return "Idempotency-Key must appear once and must not be empty";
            }

            options = options with { RequestId = Encoding.UTF8.GetBytes(key) };
        }

        return null;
    }

    private static string? AddCondition(IHeaderDictionary headers, ref Command command)
    {
        var (key, commit) = command switch
        {
            PutCommand put => (put.Key, new CommitCommand { Puts = [put] }),
            DeleteRangeCommand { RangeEnd.IsEmpty: true } delete =>
                (delete.Key, new CommitCommand { Removes = [new KeySpan(delete.Key)] }),
            _ => (default(ReadOnlyMemory<byte>), null),
        };
        if (commit is null)
        {
            return "If-Match and If-None-Match apply to a single key; for several keys, use POST /txn with conditions";
        }

        var absent = new TxnCompare(key, default, CompareTarget.ModRevision, CompareRelation.Equal);
        var condition = (headers.IfMatch, headers.IfNoneMatch) switch
        {
            ([], ["*"]) => absent,
            (["*"], []) => absent with { Relation = CompareRelation.Greater },
            ([{ } tag], []) when long.TryParse(
                tag.Trim('"'), NumberStyles.None, CultureInfo.InvariantCulture, out var revision) =>
                absent with { Number = revision },
            _ => null,
        };
        if (condition is null)
        {
            return "use exactly one of If-Match: \"<mod revision>\" (the ETag of a GET), If-Match: * and "
                + "If-None-Match: *";
        }

        command = commit with { Conditions = [condition] };
        return null;
    }
}
