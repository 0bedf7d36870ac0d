using Quorate.Raft;

namespace Quorate.Node;

/// <summary>Watches Raft at work without affecting it, for <c>quorate dev</c>. No method may block.</summary>
internal interface IRaftObserver
{
    /// <summary>A message was passed to the peer link for sending. Called on any thread.</summary>
    /// <param name="message">The message.</param>
    /// <param name="isSent">False if it was dropped, because the link is down or full.</param>
    void OnSend(Message message, bool isSent);

    /// <summary>An append message, given as a range of entries, was passed to the peer link for sending.</summary>
    void OnSend(in AppendToSend append, bool isSent);

    /// <summary>The core reported an event. Called by the node loop, before it sends the resulting messages.</summary>
    void OnFact(RaftFact fact, CoreView core);

    /// <summary>Called after each node loop iteration. Each tick causes one, even on an idle node.</summary>
    void OnTurnEnded(CoreView core);
}
