namespace Quorate.Server;

/// <summary>
/// A bounded queue that is round-robin across sources, round-robin across the users of a source, and FIFO for each
/// user. It is not thread-safe.
/// </summary>
internal sealed class FairQueue<T>(int capacity)
    where T : class
{
    // A tree with three levels below the root: request sources, their users, and each user's items. A source or user is
    // removed when it has no items.
    private readonly Node _root = new(parent: null, key: "");
    private readonly Dictionary<T, Node> _leaves = [];

    /// <summary>The number of items.</summary>
    public int Count => _root.Count;

    /// <summary>Adds an item.</summary>
    /// <returns>If the queue was full, the item that was dropped: the newest one of the busiest source.</returns>
    public T? Add(object source, string user, T item)
    {
        var leaf = _leaves[item] = _root.Child(source).Child(user).Child(item);
        for (var node = leaf; node is not null; node = node.Parent)
        {
            node.Count++;
        }

        return Count > capacity ? RemoveLeaf(static node => node.Busiest()) : null;
    }

    /// <summary>Removes the next item. The queue must not be empty.</summary>
    public T Take() => RemoveLeaf(static node => node.Rotate());

    /// <summary>Removes an item; false if it is not in the queue.</summary>
    public bool Remove(T item)
    {
        if (!_leaves.Remove(item, out var leaf))
        {
            return false;
        }

        for (var node = leaf; node is not null; node = node.Parent)
        {
            if (--node.Count == 0)
            {
                node.Parent?.Remove(node);
            }
        }

        return true;
    }

    private T RemoveLeaf(Func<Node, Node> choose)
    {
        var item = (T)choose(choose(choose(_root))).Key;
        Remove(item);
        return item;
    }

    private sealed class Node(Node? parent, object key)
    {
        private readonly Dictionary<object, LinkedListNode<Node>> _children = [];
        private readonly LinkedList<Node> _order = [];

        public Node? Parent => parent;

        public object Key => key;

        public int Count { get; set; }

        public Node Child(object childKey) => (_children.GetValueOrDefault(childKey)
            ?? (_children[childKey] = _order.AddLast(new Node(this, childKey)))).Value;

        public void Remove(Node child)
        {
            _children.Remove(child.Key, out var place);
            _order.Remove(place!);
        }

        public Node Rotate()
        {
            var first = _order.First!;
            _order.RemoveFirst();
            _order.AddLast(first);
            return first.Value;
        }

        public Node Busiest() => _order.Aggregate(static (most, next) => next.Count >= most.Count ? next : most);
    }
}
