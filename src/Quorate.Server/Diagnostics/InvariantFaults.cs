using Quorate.Mvcc;
using Quorate.Raft;

namespace Quorate.Server;

/// <summary>Recognizes a violated invariant, so that code which catches all exceptions can stop the node.</summary>
internal static class InvariantFaults
{
    /// <summary>Returns the violation that an exception is or wraps, or null if there is none.</summary>
    public static Exception? Find(Exception? fault) => fault switch
    {
        null or InvariantViolationException or StoreInvariantException => fault,
        AggregateException all => all.InnerExceptions.Select(Find).FirstOrDefault(static found => found is not null),
        _ => Find(fault.InnerException),
    };
}
