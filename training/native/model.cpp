// What model.py calls. A process trains one adapter, on one core.
#include "head.h"

static Layer layers[LAYERS];
static Head head;

extern "C" bool load_head(const float* norm, const float* weights, int vocabulary) {
    head.norm.load(norm);
    head.load(weights, vocabulary);
    return Accumulator::prepare();
}

extern "C" void load_norms(int layer, const float* attention, const float* feed) {
    layers[layer].attention_norm.load(attention);
    layers[layer].feed_norm.load(feed);
}

// stack counts qkv, out, up, down.
extern "C" void load_stack(int layer, int stack, const float* weights, int outputs, int inputs, float* a, float* b) {
    Linear* stacks[] = {&layers[layer].qkv, &layers[layer].out, &layers[layer].up, &layers[layer].down};
    stacks[stack]->load(weights, outputs, inputs, a, b);
}

// One step. states holds the embeddings of whole blocks of tokens and is used up. The token at places[i] should be followed by targets[i].
extern "C" float step(float* states, int tokens, int beginning, const int* starts, const int* places, const int* targets, int count, float rate) {
    Attention attention(tokens, beginning, starts);
    for (Layer& layer : layers)
        layer.forward(states, tokens, attention);
    Buffer asked((count + SIDE - 1) / SIDE * SIDE * WIDTH);
    for (int i = 0; i < count; i++)
        std::copy_n(states + places[i] * WIDTH, WIDTH, &asked[i * WIDTH]);
    float loss = head.loss(asked, targets, count);
    std::fill_n(states, tokens * WIDTH, 0.f);
    for (int i = 0; i < count; i++)
        std::copy_n(&asked[i * WIDTH], WIDTH, states + places[i] * WIDTH);
    for (int layer = LAYERS - 1; layer >= 0 && layers[layer].qkv.is_trained(); layer--)
        layers[layer].backward(states, tokens, attention, rate);
    return loss;
}
