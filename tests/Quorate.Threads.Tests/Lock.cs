using Quorate.Threads.Tests;

namespace System.Threading;

/// <summary>
/// Shadows .NET's <c>System.Threading.Lock</c>, so that the test's scheduler controls every <c>lock</c> statement in
/// the product code.
/// </summary>
internal sealed class Lock
{
    private int _owner;
    private int _depth;

    public bool IsHeldByCurrentThread => _depth > 0 && _owner == Schedule.Current;

    public Scope EnterScope()
    {
        if (_depth == 0 || _owner != Schedule.Current)
        {
            Schedule.WaitUntil(() => _depth == 0, "a lock");
        }

        Take();
        return new Scope(this);
    }

    public bool TryEnter()
    {
        Schedule.Point();
        if (_depth > 0 && _owner != Schedule.Current)
        {
            return false;
        }

        Take();
        return true;
    }

    public void Exit()
    {
        _depth--;
        Schedule.Point();
    }

    private void Take()
    {
        _owner = Schedule.Current;
        _depth++;
    }

    public readonly ref struct Scope(Lock held)
    {
        public void Dispose() => held.Exit();
    }
}
