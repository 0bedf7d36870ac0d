namespace Quorate.Node;

/// <summary>
/// Runs several tasks in rotation, one bounded step at a time, so that a busy task cannot starve the others.
/// </summary>
/// <param name="kinds">The tasks. Each runs one step, and returns false if it had no work.</param>
internal sealed class RoundRobin(params Func<bool>[] kinds)
{
    private int _last;

    /// <summary>Runs one step of the next task that has work. Returns false if none has.</summary>
    public bool Step()
    {
        for (var tried = 0; tried < kinds.Length; tried++)
        {
            _last = (_last + 1) % kinds.Length;
            if (kinds[_last]())
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns a copy with additional tasks.</summary>
    public RoundRobin With(params Func<bool>[] more) => new([.. kinds, .. more]);
}
