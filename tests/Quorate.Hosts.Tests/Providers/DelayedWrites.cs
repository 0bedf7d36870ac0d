using System.Reflection;

namespace Quorate.Hosts.Tests;

/// <summary>A client whose writes can fail with an unknown outcome, and reach the cluster later.</summary>
internal sealed class DelayedWrites(IKvClient kv)
{
    public bool IsDelaying { get; set; }

    public Queue<Txn> Delayed { get; } = [];

    public IQuorateClient Client => Proxy.Of<IQuorateClient>((_, _) => Proxy.Of<IKvClient>(Call));

    public Task DeliverOldestAsync() => kv.TxnAsync(Delayed.Dequeue());

    private object? Call(MethodInfo method, object?[]? args)
    {
        if (!IsDelaying || args is not [Txn txn, ..])
        {
            return method.Invoke(kv, args);
        }

        Delayed.Enqueue(txn);
        return Task.FromException<TxnAnswer>(new QuorateException(QuorateErrorReason.OutcomeUnknown, "no response"));
    }
}

public class Proxy : DispatchProxy
{
    private Func<MethodInfo, object?[]?, object?> _call = null!;

    public static T Of<T>(Func<MethodInfo, object?[]?, object?> call)
    {
        var proxy = (Proxy)Create(typeof(T), typeof(Proxy));
        proxy._call = call;
        return (T)(object)proxy;
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => _call(targetMethod!, args);
}
