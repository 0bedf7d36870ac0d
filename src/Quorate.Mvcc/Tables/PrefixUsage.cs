namespace Quorate.Mvcc;

/// <summary>
/// The space that the current keys under a prefix use, or a change in that usage. History does not count.
/// </summary>
/// <param name="Bytes">The total length of the keys and their values.</param>
/// <param name="Keys">The number of keys.</param>
internal readonly record struct PrefixUsage(long Bytes, long Keys)
{
    /// <summary>The space that one version of a key uses; zero for null or a tombstone.</summary>
    public static unsafe PrefixUsage Of(Record* record) =>
        record is null || record->IsTombstone ? default : new((long)record->KeyLength + record->ValueLength, 1);

    /// <summary>The usage of a key after a put, given its usage before.</summary>
    public static PrefixUsage After(in PutReader put, PrefixUsage before) =>
        put.IgnoreValue && before.Keys > 0 ? before : new((long)put.Key.Length + put.Value.Length, 1);

    public static PrefixUsage operator +(PrefixUsage left, PrefixUsage right) =>
        new(left.Bytes + right.Bytes, left.Keys + right.Keys);

    public static PrefixUsage operator -(PrefixUsage left, PrefixUsage right) =>
        new(left.Bytes - right.Bytes, left.Keys - right.Keys);
}
