namespace Quorate.Mvcc;

/// <summary>Applies a <see cref="PolicyCommand"/>. A limit may be set below the current usage.</summary>
internal static class PolicyApplier
{
    /// <returns>A result whose <see cref="ApplyResult.Deleted"/> is 1 if a policy was removed.</returns>
    public static ApplyResult Apply(WriteBatch batch, ReadOnlyMemory<byte> body)
    {
        if (new CommandReader(body).ReadWhole(CommandFormat.Policy) is not PolicyCommand change)
        {
            return new ApplyResult { Error = ApplyError.Malformed };
        }

        var before = batch.Tables.Policies;
        if (before.With(change) is not { } after)
        {
            return new ApplyResult { Error = ApplyError.TooManyPolicies };
        }

        batch.Replace(after);
        new FloorApplier(batch).OnPolicyChanged(before, change.Name.Span);
        return new ApplyResult { Deleted = after.Rows < before.Rows ? 1 : 0 };
    }
}
