namespace Quorate.Mvcc;

internal partial struct CommandReader
{
    private PolicyCommand ReadPolicy()
    {
        var isForUser = Choice(1, "subject of a policy") == 1;
        long?[] settings = [ReadSetting(), ReadSetting(), ReadSetting()];
        var policy = PolicyCommand.Of(isForUser, Bytes(UInt16()), settings);
        if (policy.Problem is { } problem)
        {
            Fail(problem);
        }

        return policy;
    }

    private long? ReadSetting()
    {
        var setting = Int64();
        return setting == PolicyCommand.Unchanged ? null : setting;
    }
}
